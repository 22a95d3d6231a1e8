// A state goes from one store to another: StateExport, StateImport, install_received_state().

#include <algorithm>
#include <fstream>
#include <memory>

#include "base/limits.h"
#include "base/random.h"
#include "store/rocks/state_export.h"
#include "store/rocks/state_import.h"
#include "store_fixture.h"

namespace rkv::storage {
namespace {

class StateTransferTest : public StoreFixture {
  CPPUNIT_TEST_SUITE(StateTransferTest);
  CPPUNIT_TEST(a_state_takes_the_place_of_an_older_one);
  CPPUNIT_TEST(files_that_are_here_are_not_sent_again);
  CPPUNIT_TEST(a_damaged_file_is_sent_again);
  CPPUNIT_TEST(a_state_that_is_not_newer_is_removed);
  CPPUNIT_TEST(an_interrupted_switch_is_finished);
  CPPUNIT_TEST(an_incomplete_state_is_not_taken);
  CPPUNIT_TEST_SUITE_END();

 private:
  Durability durability() const override { return Durability::kFlush; }

  std::function<void(std::function<void()>)> poster() {
    return [this](std::function<void()> task) { loop_.post(std::move(task)); };
  }
  StateFolders folders() const {
    const std::string base = temporary_.path() / "receiver";
    return {base + "/store", base + "/received", base + "/next"};
  }

  // RocksDB compresses its tables.
  static std::string incompressible(std::size_t size) {
    Random random(1);
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    return bytes;
  }

  // The receiver, which has its own identity and an old state.
  std::unique_ptr<RocksStore> open_receiver() {
    std::filesystem::create_directories(temporary_.path() / "receiver");
    Result<std::unique_ptr<RocksStore>> opened = try_open(folders().store, true);
    CPPUNIT_ASSERT_MESSAGE(opened.status().to_string(), opened.ok());
    return std::move(opened).value();
  }
  void make_receiver(int writes) {
    const auto store = open_receiver();
    for (int i = 0; i < writes; ++i) put(*store, "old", std::to_string(i));
    write_all(*store);
    CPPUNIT_ASSERT(store->put_metadata("identity", "receiver").ok());
  }

  std::unique_ptr<RocksStore> make_sender() {
    auto store = open();
    put(*store, "a", "1");
    put(*store, "b", incompressible(kValueSizeMax));
    write_all(*store);
    CPPUNIT_ASSERT(store->put_metadata("identity", "sender").ok());
    CPPUNIT_ASSERT(store->put_metadata("other", "x").ok());
    return store;
  }

  env::StateFiles copy(StateExport& source) {
    std::optional<env::StateFiles> files;
    source.make_copy([&files](const Result<env::StateFiles>& copied) {
      CPPUNIT_ASSERT_MESSAGE(copied.status().to_string(), copied.ok());
      files = copied.value();
    });
    CPPUNIT_ASSERT(loop_.run_until([&files] { return files.has_value(); }));
    return *files;
  }
  std::string read(StateExport& source, std::size_t file, std::uint64_t offset, std::size_t size) {
    std::optional<std::string> part;
    source.read(file, offset, size, [&part](const Result<std::string>& got) {
      CPPUNIT_ASSERT_MESSAGE(got.status().to_string(), got.ok());
      part = got.value();
    });
    CPPUNIT_ASSERT(loop_.run_until([&part] { return part.has_value(); }));
    return *part;
  }
  std::vector<std::uint64_t> begin(StateImport& sink, const env::StateFiles& files) {
    std::optional<std::vector<std::uint64_t>> present;
    sink.begin(files, [&present](const Result<std::vector<std::uint64_t>>& here) {
      CPPUNIT_ASSERT_MESSAGE(here.status().to_string(), here.ok());
      present = here.value();
    });
    CPPUNIT_ASSERT(loop_.run_until([&present] { return present.has_value(); }));
    return *present;
  }
  Status append(StateImport& sink, std::size_t file, std::string part) {
    std::optional<Status> status;
    sink.append(file, std::move(part), [&status](const Status& done) { status = done; });
    CPPUNIT_ASSERT(loop_.run_until([&status] { return status.has_value(); }));
    return *status;
  }
  Status finish(StateImport& sink) {
    std::optional<Status> status;
    sink.finish([&status](const Status& done) { status = done; });
    CPPUNIT_ASSERT(loop_.run_until([&status] { return status.has_value(); }));
    return *status;
  }

  // Sends everything that is missing. Returns how many bytes that were.
  std::uint64_t send(StateExport& source, StateImport& sink, const env::StateFiles& files) {
    constexpr std::uint64_t kPart = env::kStatePartMax;
    const std::vector<std::uint64_t> present = begin(sink, files);
    std::uint64_t sent = 0;
    for (std::size_t i = 0; i < files.files.size(); ++i) {
      const std::uint64_t size = files.files[i].size;
      for (std::uint64_t at = present[i]; at < size; at += std::min(kPart, size - at)) {
        std::string part = read(source, i, at, std::min(kPart, size - at));
        sent += part.size();
        CPPUNIT_ASSERT(append(sink, i, std::move(part)).ok());
      }
    }
    return sent;
  }
  void send_all() {
    const auto store = make_sender();
    StateExport source(store->database(), temporary_.path() / "sent", poster());
    StateImport sink(folders(), poster());
    send(source, sink, copy(source));
    expect_ok(finish(sink));
  }
  static void expect_ok(const Status& status) {
    CPPUNIT_ASSERT_MESSAGE(status.to_string(), status.ok());
  }
  bool install() {
    const Result<bool> installed = install_received_state(folders());
    CPPUNIT_ASSERT_MESSAGE(installed.status().to_string(), installed.ok());
    return installed.value();
  }
  void expect_state_of_sender() {
    const auto store = open_receiver();
    CPPUNIT_ASSERT_EQUAL(Position{2}, store->applied());
    CPPUNIT_ASSERT(get(*store, "a")->value == "1" && !get(*store, "old"));
    CPPUNIT_ASSERT_EQUAL(kValueSizeMax, get(*store, "b")->value.size());
    CPPUNIT_ASSERT(store->metadata("identity").value() == "receiver");
    CPPUNIT_ASSERT(!store->metadata("other").value());
    CPPUNIT_ASSERT(!std::filesystem::exists(folders().received));
  }

  void a_state_takes_the_place_of_an_older_one() {
    make_receiver(1);
    send_all();
    CPPUNIT_ASSERT(install());
    expect_state_of_sender();
    CPPUNIT_ASSERT(!install());
  }

  void files_that_are_here_are_not_sent_again() {
    make_receiver(1);
    const auto store = make_sender();
    StateExport source(store->database(), temporary_.path() / "sent", poster());
    std::uint64_t first = 0;
    {
      StateImport sink(folders(), poster());
      first = send(source, sink, copy(source));
    }
    CPPUNIT_ASSERT(first > kValueSizeMax);
    put(*store, "c", "3");
    write_all(*store);
    StateImport sink(folders(), poster());
    const std::uint64_t second = send(source, sink, copy(source));
    CPPUNIT_ASSERT_MESSAGE(std::to_string(second), second > 0 && second < kValueSizeMax);
    expect_ok(finish(sink));
    CPPUNIT_ASSERT(install());
    CPPUNIT_ASSERT_EQUAL(Position{3}, open_receiver()->applied());
  }

  void a_damaged_file_is_sent_again() {
    make_receiver(1);
    const auto store = make_sender();
    StateExport source(store->database(), temporary_.path() / "sent", poster());
    StateImport sink(folders(), poster());
    const env::StateFiles files = copy(source);
    begin(sink, files);
    const auto small = std::find_if(files.files.begin(), files.files.end(), [](const auto& file) {
      return file.size > 0 && file.size < env::kStatePartMax;
    });
    const auto place = static_cast<std::size_t>(small - files.files.begin());
    const Status status = append(sink, place, std::string(small->size, '?'));
    CPPUNIT_ASSERT_MESSAGE(status.to_string(), status.code() == StatusCode::kInvalid);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, begin(sink, files)[place]);
    send(source, sink, files);
    expect_ok(finish(sink));
    CPPUNIT_ASSERT(install());
    expect_state_of_sender();
  }

  void a_state_that_is_not_newer_is_removed() {
    make_receiver(2);
    send_all();
    CPPUNIT_ASSERT(!install());
    CPPUNIT_ASSERT(get(*open_receiver(), "old")->value == "1");
    CPPUNIT_ASSERT(!std::filesystem::exists(folders().received));
  }

  void an_interrupted_switch_is_finished() {
    make_receiver(1);
    send_all();
    CPPUNIT_ASSERT(install());
    // A crash came after the old state was removed.
    std::filesystem::rename(folders().store, folders().next);
    CPPUNIT_ASSERT(install());
    expect_state_of_sender();
    // A crash came before the received files were removed.
    std::filesystem::create_directory(folders().received);
    std::ofstream(folders().received + "/ready").flush();
    CPPUNIT_ASSERT(!install());
    expect_state_of_sender();
  }

  void an_incomplete_state_is_not_taken() {
    make_receiver(1);
    const auto store = make_sender();
    StateExport source(store->database(), temporary_.path() / "sent", poster());
    {
      StateImport sink(folders(), poster());
      begin(sink, copy(source));
      CPPUNIT_ASSERT(!finish(sink).ok());
    }
    CPPUNIT_ASSERT(!install());
    CPPUNIT_ASSERT(get(*open_receiver(), "old")->value == "0");
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(StateTransferTest);

}  // namespace
}  // namespace rkv::storage
