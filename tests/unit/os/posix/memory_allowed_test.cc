#include "os/posix/memory_allowed.h"

#include <cppunit/extensions/HelperMacros.h>

#include <filesystem>
#include <fstream>

#include "contract/temporary_directory.h"

namespace rkv::posix {
namespace {

class MemoryAllowedTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MemoryAllowedTest);
  CPPUNIT_TEST(version_2_has_two_limits_in_each_group);
  CPPUNIT_TEST(version_1_tells_the_limit_of_a_hidden_parent);
  CPPUNIT_TEST_SUITE_END();

  void version_2_has_two_limits_in_each_group() {
    write("proc/self/cgroup", "0::/a/b");
    write("sys/fs/cgroup/a/b/memory.max", "max");
    expect(UINT64_MAX);
    write("sys/fs/cgroup/a/memory.max", "900");
    expect(900);
    write("sys/fs/cgroup/a/b/memory.high", "800");
    expect(800);
  }

  void version_1_tells_the_limit_of_a_hidden_parent() {
    write("proc/self/cgroup", "5:pids:/a\n4:cpu,memory:/not/mounted");
    write("sys/fs/cgroup/cpu,memory/memory.limit_in_bytes", "900");
    expect(900);
    write("sys/fs/cgroup/cpu,memory/memory.stat", "rss 5\nhierarchical_memory_limit 800");
    expect(800);
  }

  void write(const char* name, const char* lines) const {
    std::filesystem::create_directories((root_.path() / name).parent_path());
    std::ofstream(root_.path() / name) << lines << '\n';
  }
  void expect(std::uint64_t bytes) const {
    CPPUNIT_ASSERT_EQUAL(bytes, memory_of_cgroup(root_.path()));
  }

  rkv::contract::TemporaryDirectory root_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(MemoryAllowedTest);

}  // namespace
}  // namespace rkv::posix
