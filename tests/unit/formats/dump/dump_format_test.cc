#include "formats/dump/dump_format.h"

#include <cppunit/extensions/HelperMacros.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "contract/temporary_directory.h"
#include "rkv/bulk/dump_file.h"
#include "rkv/bulk/load_source.h"

namespace rkv::cli {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

const Pairs kPairs = {{std::string("\0k", 2), "v"},
                      {"a", "text\twith\n\"all\\\" of it"},
                      {"b", std::string("\xff\0", 2)},
                      {"gr\xc3\xbc\xc3\x9f", ""}};

std::string dump_of(const Pairs& pairs) {
  DumpHash hash;
  hash.set_header({{"revision", 7}});
  std::string text = dump_header({{"revision", 7}});
  for (const auto& [key, value] : pairs) {
    hash.add(key, value);
    text += dump_entry(key, value);
  }
  return text + dump_end(hash);
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  CPPUNIT_ASSERT_MESSAGE(from + " is not in " + text, at != std::string::npos);
  return text.replace(at, from.size(), to);
}

}  // namespace

class DumpFormatTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(DumpFormatTest);
  CPPUNIT_TEST(writes_text_as_text_and_the_rest_as_base64);
  CPPUNIT_TEST(gives_back_what_was_written);
  CPPUNIT_TEST(versions_have_a_hash_of_their_own);
  CPPUNIT_TEST(a_dump_is_known_by_its_beginning);
  CPPUNIT_TEST(notices_what_is_cut_or_changed);
  CPPUNIT_TEST(notices_a_changed_header);
  CPPUNIT_TEST(limits_count_no_text);
  CPPUNIT_TEST(a_file_has_one_writer);
  CPPUNIT_TEST(takes_an_edited_dump_if_asked);
  CPPUNIT_TEST(takes_a_dump_as_it_is_saved);
  CPPUNIT_TEST(a_file_goes_on_where_its_place_says);
  CPPUNIT_TEST(a_file_gets_its_name_at_the_end);
  CPPUNIT_TEST(takes_the_place_of_a_regular_file_only);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    owned_ = std::make_unique<contract::TemporaryDirectory>();
    directory_ = owned_->path().string();
  }
  void tearDown() override { owned_.reset(); }

  void writes_text_as_text_and_the_rest_as_base64() {
    CPPUNIT_ASSERT_EQUAL(std::string("{\"rkv_dump\":3,\"revision\":7}\n"),
                         dump_header({{"revision", 7}}));
    CPPUNIT_ASSERT(dump_header({}).starts_with(kDumpBeginning));
    CPPUNIT_ASSERT_EQUAL(std::string("{\"key\":\"a\",\"value\":\"x\\ty\\n\"}\n"),
                         dump_entry("a", "x\ty\n"));
    CPPUNIT_ASSERT_EQUAL(std::string("{\"key_base64\":\"AA==\",\"value_base64\":\"/w==\"}\n"),
                         dump_entry(std::string(1, '\0'), "\xff"));
    // What XXH3 gives for no bytes at all.
    CPPUNIT_ASSERT_EQUAL(
        std::string("{\"keys\":0,\"xxh3_128\":\"99aa06d3014798d86001c324468d497f\"}\n"),
        dump_end(DumpHash()));
  }

  void gives_back_what_was_written() {
    CPPUNIT_ASSERT(load(dump_of(kPairs)).empty() && loaded_ == kPairs);
    CPPUNIT_ASSERT(load(dump_of({})).empty() && loaded_.empty());
    // A file whose last newline somebody has taken off.
    std::string text = dump_of(kPairs);
    text.pop_back();
    CPPUNIT_ASSERT(load(text).empty() && loaded_ == kPairs);
  }

  void versions_have_a_hash_of_their_own() {
    DumpHash plain;
    plain.add("a", "v");
    DumpHash hash;
    hash.add("a", "v", {}, 7);
    CPPUNIT_ASSERT_EQUAL(plain.hex(), hash.hex());
    const std::string text = dump_header({}) + dump_entry("a", "v", {}, 7) + dump_end(hash);
    CPPUNIT_ASSERT(check(text).ok());
    for (const char* changed : {"\"version\":8", "\"versio\":7", "\"version\":\"7\""}) {
      const Status status = check(replaced(text, "\"version\":7", changed));
      CPPUNIT_ASSERT(status.reason().contains("the hash of the versions differs"));
    }
  }

  void a_dump_is_known_by_its_beginning() {
    CPPUNIT_ASSERT_EQUAL(std::string(), load("{\"rkv\t1\n"));
    CPPUNIT_ASSERT((loaded_ == Pairs{{"{\"rkv", "1"}}));
    CPPUNIT_ASSERT_EQUAL(std::string(), load(""));
    CPPUNIT_ASSERT(check("{\"rkv\t1\n").ok() && check("").ok() && check(dump_of(kPairs)).ok());
    CPPUNIT_ASSERT_EQUAL(
        std::string("invalid: line 1: this is version 4 of the format, which this rkv does not "
                    "know"),
        load("{\"rkv_dump\":4}\n"));
  }

  void notices_what_is_cut_or_changed() {
    const std::string text = dump_of(kPairs);
    // Cut anywhere, but for its last newline.
    for (std::size_t size = kDumpBeginning.size(); size + 1 < text.size(); ++size) {
      CPPUNIT_ASSERT_MESSAGE(text.substr(0, size), !check(text.substr(0, size)).ok());
    }
    const std::string end = text.substr(text.rfind("{\"keys"));
    CPPUNIT_ASSERT_EQUAL(std::string("invalid: the dump has no end: it was cut off after 4 "
                                     "keys; --ignore-hash loads a dump that was edited"),
                         load(replaced(text, end, "")));
    CPPUNIT_ASSERT_EQUAL(
        std::string("invalid: line 6: the hash differs: the dump has been "
                    "changed or damaged; --ignore-hash loads a dump that was edited"),
        load(replaced(text, "\"key\":\"a\"", "\"key\":\"c\"")));
    CPPUNIT_ASSERT_EQUAL(std::string("invalid: line 5: the dump says that it has 4 keys, but there "
                                     "are 3; --ignore-hash loads a dump that was edited"),
                         load(replaced(text, dump_entry(kPairs[1].first, kPairs[1].second), "")));
    CPPUNIT_ASSERT_EQUAL(std::string("invalid: line 7: there is text after the end of the dump"),
                         load(text + "{}\n"));
    CPPUNIT_ASSERT_EQUAL(
        std::string(
            "invalid: line 3: this is not a JSON object in UTF-8; is the dump cut off here?"),
        load(replaced(text, "{\"key\":\"a\"", "{\"key\":")));
    CPPUNIT_ASSERT_EQUAL(
        std::string("invalid: line 3: the key or the value is missing, or is not base64"),
        load(replaced(text, "{\"key\":\"a\"", "{\"key\":\"a\",\"key_base64\":\"AA==\"")));
  }

  void notices_a_changed_header() {
    const std::string text = dump_of(kPairs);
    for (std::size_t at = 0; text[at] != '\n'; ++at) {
      std::string changed = text;
      changed[at] = static_cast<char>(changed[at] ^ 1);
      DumpReader reader;
      std::istringstream lines(changed);
      bool is_taken = true;
      for (std::string line; is_taken && std::getline(lines, line);) {
        is_taken = reader.take(line).ok();
      }
      CPPUNIT_ASSERT_MESSAGE(changed, !is_taken);
    }
    // XXH3 of {"revision":7,"rkv_dump":3}.
    CPPUNIT_ASSERT_MESSAGE(
        text, text.ends_with(",\"header_xxh3_128\":\"c6cb27d4696324d2baec4c87ee7b928f\"}\n"));
  }

  void limits_count_no_text() {
    const Pairs pairs = {{"a\\", "\\\"" + std::string(1000, '[') + std::string(1000, ',')}};
    CPPUNIT_ASSERT(load(dump_of(pairs)).empty() && loaded_ == pairs);
    const auto nested = [](std::size_t levels) {
      return parse_json(std::string(levels, '[') + std::string(levels, ']'));
    };
    CPPUNIT_ASSERT(nested(kJsonLevelsMax).is_array() && nested(kJsonLevelsMax + 1).is_discarded());
    CPPUNIT_ASSERT(parse_json("[1,2]", 2).is_array() && parse_json("[1,2,3]", 2).is_discarded());
  }

  void a_file_has_one_writer() {
    const std::string path = directory_ + "/d";
    DumpFile first(path);
    CPPUNIT_ASSERT(first.create().ok() && first.write("first").ok());
    DumpFile second(path);
    CPPUNIT_ASSERT(second.create().code() == StatusCode::kBusy);
    CPPUNIT_ASSERT(first.commit().ok() && content(path) == "first");
    // Somebody removes the part of a dump that runs, and starts another one.
    CPPUNIT_ASSERT(second.create().ok());
    std::filesystem::remove(path + ".part");
    DumpFile third(path);
    CPPUNIT_ASSERT(third.create().ok() && third.write("third").ok());
    CPPUNIT_ASSERT(!second.save_checkpoint({}).ok() && !second.commit().ok());
    second.discard();
    CPPUNIT_ASSERT(content(path) == "first" && third.commit().ok() && content(path) == "third");
  }

  void takes_an_edited_dump_if_asked() {
    rules_.ignore_hash = true;
    const std::string text = dump_of(kPairs);
    Pairs edited = kPairs;
    edited[0].second = "other";
    const std::string entry = dump_entry(edited[0].first, edited[0].second);
    const std::string changed =
        replaced(text, dump_entry(kPairs[0].first, kPairs[0].second), entry);
    CPPUNIT_ASSERT_EQUAL(std::string(), load(changed));
    CPPUNIT_ASSERT(loaded_ == edited);
    // Without its end, its header, or both; and two in one file.
    const std::size_t begin = text.find('\n') + 1;
    const std::size_t end = text.rfind("{\"keys");
    CPPUNIT_ASSERT(load(text.substr(0, end)).empty() && loaded_ == kPairs);
    CPPUNIT_ASSERT(load(text.substr(begin)).empty() && loaded_ == kPairs);
    CPPUNIT_ASSERT(load(text.substr(begin, end - begin)).empty() && loaded_ == kPairs);
    CPPUNIT_ASSERT(load(text + text).empty() && loaded_.size() == 2 * kPairs.size());
    rules_.ignore_hash = false;
    CPPUNIT_ASSERT_EQUAL(std::string("invalid: line 1: this is not the header of a dump; "
                                     "--ignore-hash loads a dump that was edited"),
                         load(text.substr(begin)));
  }

  void takes_a_dump_as_it_is_saved() {
    const std::string text = dump_of(kPairs);
    std::string windows = "\xef\xbb\xbf";
    for (const char c : text) windows += c == '\n' ? std::string("\r\n") : std::string(1, c);
    CPPUNIT_ASSERT(load(windows + "\r\n\r\n").empty() && loaded_ == kPairs);
    // A program that sorts the fields.
    const std::string header = text.substr(0, text.find('\n'));
    CPPUNIT_ASSERT(load(replaced(text, header, R"({"revision": 7, "rkv_dump": 3})")).empty());
    CPPUNIT_ASSERT(loaded_ == kPairs);
  }

  void a_file_goes_on_where_its_place_says() {
    const std::string path = directory_ + "/d";
    const std::string first = dump_header({}) + dump_entry("a", "1");
    {
      DumpHash hash;
      DumpFile file(path);
      CPPUNIT_ASSERT(!file.reopen(&hash).value());
      CPPUNIT_ASSERT(file.create().ok() && file.write(first).ok());
      CPPUNIT_ASSERT(file.save_checkpoint({"t\xff", "h:1", 0, "all keys", 7}).ok());
      CPPUNIT_ASSERT(file.write("{\"key\":\"half a li").ok());
    }
    DumpHash hash;
    DumpFile file(path);
    const Result<std::optional<DumpCheckpoint>> checkpoint = file.reopen(&hash);
    CPPUNIT_ASSERT_MESSAGE(checkpoint.status().to_string(), checkpoint.ok() && checkpoint.value());
    CPPUNIT_ASSERT(checkpoint.value()->token == "t\xff" && checkpoint.value()->server == "h:1");
    CPPUNIT_ASSERT(checkpoint.value()->range == "all keys" && checkpoint.value()->revision == 7);
    hash.add("b", "2");
    CPPUNIT_ASSERT(file.write(dump_entry("b", "2") + dump_end(hash)).ok() && file.commit().ok());
    CPPUNIT_ASSERT_EQUAL(std::string(), load(content(path)));
    CPPUNIT_ASSERT((loaded_ == Pairs{{"a", "1"}, {"b", "2"}}));
    // What is left of a dump that has been changed is not gone on with.
    {
      DumpFile other(path);
      CPPUNIT_ASSERT(other.create().ok() && other.write(first).ok());
      CPPUNIT_ASSERT(other.save_checkpoint({"t", "h:1", 0, "all keys", 7}).ok());
    }
    std::filesystem::resize_file(path + ".part", first.size() - 3);
    DumpHash other_hash;
    CPPUNIT_ASSERT(!DumpFile(path).reopen(&other_hash).ok());
  }

  void a_file_gets_its_name_at_the_end() {
    const std::string path = directory_ + "/d";
    DumpFile file(path);
    CPPUNIT_ASSERT(file.create().ok() && file.write("x").ok());
    CPPUNIT_ASSERT(file.save_checkpoint({"t", "h:1", 0, "all keys", 7}).ok());
    CPPUNIT_ASSERT((names() == std::vector<std::string>{"d.part", "d.part.place"}));
    CPPUNIT_ASSERT(file.commit().ok());
    CPPUNIT_ASSERT((names() == std::vector<std::string>{"d"}));
    DumpFile discarded(directory_ + "/e");
    CPPUNIT_ASSERT(discarded.create().ok());
    discarded.discard();
    CPPUNIT_ASSERT((names() == std::vector<std::string>{"d"}));
  }

  void takes_the_place_of_a_regular_file_only() {
    const auto reason = [this](const std::string& name) {
      return DumpFile(directory_ + "/" + name).check_path().reason();
    };
    const auto refused = [this](const std::string& what) {
      return directory_ + "/" + what + ", and the dump would replace it: ";
    };
    const std::string to_output = "name another FILE, or leave it out and redirect standard output";
    write("x");
    CPPUNIT_ASSERT_EQUAL(std::string(), reason("input") + reason("absent"));
    const std::string pipe = directory_ + "/pipe";
    CPPUNIT_ASSERT(mkfifo(pipe.c_str(), 0600) == 0);
    CPPUNIT_ASSERT_EQUAL(refused("pipe is a FIFO") + to_output, reason("pipe"));
    std::filesystem::rename(pipe, directory_ + "/d.part");
    CPPUNIT_ASSERT_EQUAL(refused("d.part is a FIFO") + "remove it, or name another FILE",
                         reason("d"));
    std::filesystem::create_directory(directory_ + "/folder");
    CPPUNIT_ASSERT_EQUAL(refused("folder is a directory") + to_output, reason("folder"));
    std::filesystem::create_symlink("input", directory_ + "/link");
    CPPUNIT_ASSERT_EQUAL(refused("link is a symbolic link") + to_output, reason("link"));
    std::filesystem::remove(directory_ + "/input");
    CPPUNIT_ASSERT_EQUAL(refused("link is a symbolic link") + to_output, reason("link"));
    CPPUNIT_ASSERT_EQUAL(
        "/dev/null is a device or a socket, and the dump would replace it: " + to_output,
        DumpFile("/dev/null").check_path().reason());
  }

 private:
  void write(const std::string& text) {
    std::ofstream(directory_ + "/input", std::ios::binary) << text;
  }
  std::string content(const std::string& path) {
    std::ostringstream text;
    text << std::ifstream(path, std::ios::binary).rdbuf();
    return text.str();
  }
  std::vector<std::string> names() {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(directory_)) {
      names.push_back(entry.path().filename().string());
    }
    std::sort(names.begin(), names.end());
    return names;
  }

  // The failure, or nothing; what was loaded is in loaded_.
  std::string load(const std::string& text) {
    write(text);
    loaded_.clear();
    std::string failure;
    load_file(*InputFile::open(directory_ + "/input").value(), rules_,
              {[this](std::string key, std::string value) {
                 loaded_.emplace_back(std::move(key), std::move(value));
               },
               [&failure, this](const std::string&, const Status& status) {
                 failure += replaced(status.to_string(), directory_ + "/input: ", "");
               },
               [](const std::string&) {}, [] {}, [] { return true; }});
    return failure;
  }

  Status check(const std::string& text) {
    write(text);
    return check_file(*InputFile::open(directory_ + "/input").value(), rules_,
                      [](std::uint64_t, std::uint64_t) {});
  }

  std::unique_ptr<contract::TemporaryDirectory> owned_;
  std::string directory_;
  Pairs loaded_;
  LoadRules rules_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(DumpFormatTest);

}  // namespace rkv::cli
