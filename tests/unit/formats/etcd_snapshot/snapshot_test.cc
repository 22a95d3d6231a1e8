#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <string>

#include "base/limits.h"
#include "formats/etcd_snapshot/reader.h"
#include "sample.h"

namespace rkv::snapshot {
namespace {

// etcd_snapshot_test.sh has the files of a real etcd, with deletes and old revisions.
class SnapshotTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SnapshotTest);
  CPPUNIT_TEST(what_is_written_is_read);
  CPPUNIT_TEST(a_lease_that_has_ended_is_short);
  CPPUNIT_TEST(a_wrong_digest_and_a_cut_are_refused);
  CPPUNIT_TEST(damage_in_the_file_of_a_member_names_its_place);
  CPPUNIT_TEST(keys_over_the_limits_are_named);
  CPPUNIT_TEST_SUITE_END();

  static constexpr std::size_t kPage = 4096;

  static Result<Reader> read(const std::string& file) {
    return Reader::open(Source::of_bytes(file));
  }
  static void assert_refused(const std::string& file, const std::string& part) {
    const Status status = read(file).status();
    CPPUNIT_ASSERT_MESSAGE(status.to_string(), status.reason().contains(part));
  }

  // 121 long values make a tree whose last branch could have one child.
  void what_is_written_is_read() {
    for (const Position count : {0U, 1U, 121U, 2000U}) {
      SampleKeys keys;
      for (Position i = 0; i < count; ++i) {
        const std::size_t size = count == 121 ? 5000 : i % 300;
        keys["key " + std::to_string(i)] = {std::string(size, 'v'), i + 1, 2, 2 + i / 3, i % 2 * 7};
      }
      const std::string file = sample_of(keys, {{7, 60}, {~kv::LeaseId{4}, 5}}, 9000);
      const Reader reader = read(file).value();
      SampleKeys found;
      const Status visited = reader.visit([&found](const KeyRecord& record) {
        found.emplace(record.key, kv::copy_of(record));
        return Status();
      });
      CPPUNIT_ASSERT(visited.ok() && found == keys);
      const Contents& contents = reader.contents();
      CPPUNIT_ASSERT(contents.revision == 9000 && contents.keys == count);
      CPPUNIT_ASSERT(contents.lease_ttls_ms.size() == 2 && contents.lease_ttls_ms.at(7) == 60'000);
      CPPUNIT_ASSERT(contents.warnings.empty() && contents.check_fit().ok());
    }
  }

  void a_lease_that_has_ended_is_short() {
    const std::string file = sample_of({{"a", {"1", 1, 0, 2, 9}}}, {}, 3);
    CPPUNIT_ASSERT(read(file).value().contents().lease_ttls_ms.at(9) == 2000);
  }

  void a_wrong_digest_and_a_cut_are_refused() {
    std::string file = sample_of({{"a", {"1", 1, 2, 2}}}, {}, 3);
    assert_refused(file.substr(0, file.size() - 1), "it is cut off");
    assert_refused(file.substr(0, 3 * kPage), "it is cut off");
    file[3 * kPage - 1] = 'x';
    assert_refused(file, "SHA-256");
  }

  void damage_in_the_file_of_a_member_names_its_place() {
    std::string whole = sample_of({{"a", {"1", 1, 2, 2}}, {"b", {"1", 1, 3, 3}}}, {}, 4);
    whole.resize(whole.size() - kDigestSize);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, read(whole).value().contents().warnings.size());
    const auto with = [&whole](std::size_t at, char byte) {
      return whole.substr(0, at) + byte + whole.substr(at + 1);
    };
    constexpr std::size_t kLeaf = 2 * kPage;
    constexpr std::size_t kFirstKey = kLeaf + 48;
    for (const std::size_t meta : {std::size_t{0}, kPage}) {
      const Contents torn = read(with(meta + 40, 9)).value().contents();
      CPPUNIT_ASSERT(torn.keys == 2 && torn.warnings.back().starts_with("one of its two meta"));
    }
    assert_refused(with(40, 9).replace(kPage + 40, 1, "x"), "page 0 is no good meta page");
    assert_refused(with(kLeaf, 9), "page 2 has the number of another one");
    assert_refused(with(kLeaf + 8, 9), "page 2 is no page of a tree");
    assert_refused(with(kLeaf + 12, 9), "page 2 is too long");
    assert_refused(with(kLeaf + 36, 1), "page 2 has elements that overlap");
    assert_refused(with(kLeaf + 30, 1), "page 2 has an element beyond its end");
    assert_refused(with(kFirstKey + 7, 5), "revision 5 has impossible numbers, for the key a");
    assert_refused(with(kFirstKey, 1), "is above 2^53");
    assert_refused(with(kFirstKey + kPlaceSize + 1, 100), "revision 2 cannot be decoded");
  }

  void keys_over_the_limits_are_named() {
    SampleKeys keys = {{"long", {std::string(kLargeBounds.value_size + 1, 'v'), 1, 2, 2}}};
    for (char i = 0; i < 25; ++i) keys[std::string(kLargeBounds.key_size + 1, i)] = {"", 1, 3, 3};
    const std::string file = sample_of(keys, {}, 4);
    const Contents contents = read(file).value().contents();
    CPPUNIT_ASSERT(contents.misfit_count == 26 && contents.misfits.size() == 20);
    CPPUNIT_ASSERT(contents.misfits[0].starts_with("the value of long has 3145729 bytes"));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(SnapshotTest);

}  // namespace
}  // namespace rkv::snapshot
