#include "rkv/bulk/load_source.h"

#include <cppunit/extensions/HelperMacros.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "contract/temporary_directory.h"

namespace rkv::cli {
namespace {

using std::string_literals::operator""s;
using Pairs = std::vector<std::pair<std::string, std::string>>;

}  // namespace

class LoadSourceTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LoadSourceTest);
  CPPUNIT_TEST(reads_lines);
  CPPUNIT_TEST(takes_the_line_end_of_the_first_line);
  CPPUNIT_TEST(tells_of_quotes_and_blanks);
  CPPUNIT_TEST(leaves_out_blank_lines);
  CPPUNIT_TEST(leaves_out_comments_if_asked);
  CPPUNIT_TEST(reads_text_as_it_is_saved);
  CPPUNIT_TEST(refuses_binary_files);
  CPPUNIT_TEST(reads_exports_of_consul);
  CPPUNIT_TEST(reads_exports_of_etcd);
  CPPUNIT_TEST(refuses_other_json);
  CPPUNIT_TEST(refuses_lines_that_cannot_be_stored);
  CPPUNIT_TEST(takes_lines_up_to_the_limits);
  CPPUNIT_TEST(settles_before_it_waits);
  CPPUNIT_TEST(stops_when_nothing_more_is_wanted);
  CPPUNIT_TEST(walks_a_directory_in_order);
  CPPUNIT_TEST(tells_of_files_it_cannot_load);
  CPPUNIT_TEST(tells_how_far_it_is);
  CPPUNIT_TEST(cuts_input_into_lines);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    owned_ = std::make_unique<contract::TemporaryDirectory>();
    directory_ = owned_->path().string();
  }
  void tearDown() override { owned_.reset(); }

  void reads_lines() {
    load("a\t1\nb\t\nc\tx\ty\0\r\xff\nlast\tz"s);
    const Pairs expected = {{"a", "1"}, {"b", ""}, {"c", "x\ty\0\r\xff"s}, {"last", "z"}};
    CPPUNIT_ASSERT(pairs_ == expected);
    CPPUNIT_ASSERT(failures_.empty());
  }

  void takes_the_line_end_of_the_first_line() {
    CPPUNIT_ASSERT_EQUAL("a=1;b=x\ry;c=3;"s, loaded_as("a\t1\r\nb\tx\ry\r\nc\t3"));
    CPPUNIT_ASSERT_EQUAL("a=1;b=2;"s, loaded_as("a\t1\r\nb\t2\r"));
    CPPUNIT_ASSERT_EQUAL("a="s + std::string(kLargeBounds.value_size, 'v') + ";",
                         loaded_as("a\t" + std::string(kLargeBounds.value_size, 'v') + "\r\n"));
    CPPUNIT_ASSERT_EQUAL(
        "!line 3 ends with LF, and those before it with CRLF: make them all the same"s,
        loaded_as("a\t1\r\nb\t2\r\nc\t3\nd\t4\r\n"));
    CPPUNIT_ASSERT_EQUAL(
        "!line 2 ends with CRLF, and those before it with LF: make them all the same"s,
        loaded_as("a\t1\nb\t2\r\n"));
    CPPUNIT_ASSERT_EQUAL("!the lines end with CR alone: save the file with LF or CRLF"s,
                         loaded_as("a\t1\rb\t2\r"));
  }

  void tells_of_quotes_and_blanks() {
    CPPUNIT_ASSERT_EQUAL("a=1;\"b\"=2;c= 3;"s, loaded_as("a\t1\n\"b\"\t2\nc\t 3\n"));
    CPPUNIT_ASSERT_EQUAL(
        "2 lines with a quote or a blank before the key or the value, which is "
        "stored with it; the first is line 2"s,
        note_);
    note_.clear();
    loaded_as("a b\t1 \"2\" \n");
    CPPUNIT_ASSERT_EQUAL(""s, note_);
  }

  void leaves_out_blank_lines() {
    CPPUNIT_ASSERT_EQUAL("a=1;"s, loaded_as("a\t1\n\n\n"));
    CPPUNIT_ASSERT_EQUAL("a=1;"s, loaded_as("a\t1\r\n\r\n  \r\n\t\t\r\n"));
    CPPUNIT_ASSERT_EQUAL(""s, loaded_as("\n"));
    CPPUNIT_ASSERT_EQUAL("a=1;b=2; =;"s, loaded_as("a\t1\n\n\t\nb\t2\n \t\n\n"));
  }

  void leaves_out_comments_if_asked() {
    const std::string text = "# of\tdays\n\nmon\t\t 1 # one \n#tue\t2\nwed\t\n";
    CPPUNIT_ASSERT_EQUAL("# of=days;mon=\t 1 # one ;#tue=2;wed=;"s, loaded_as(text));
    rules_.comments = true;
    CPPUNIT_ASSERT_EQUAL("mon=1 # one;wed=;"s, loaded_as(text));
    CPPUNIT_ASSERT_EQUAL("thu=4 5;f r i=6;line 3;"s, loaded_as("thu  4 5\nf r i\t6\nsat\n"));
  }

  void reads_text_as_it_is_saved() {
    const std::string clean = "K\xc3\xbc=1;b=2;";
    CPPUNIT_ASSERT_EQUAL(clean, loaded_as("\xef\xbb\xbfK\xc3\xbc\t1\nb\t2\n"));
    CPPUNIT_ASSERT_EQUAL(clean, loaded_as("\xff\xfeK\0\xfc\0\t\0001\0\r\0\n\0b\0\t\0002\0"s));
    CPPUNIT_ASSERT_EQUAL(clean, loaded_as("\xfe\xff\0K\0\xfc\0\t\0001\0\n\0b\0\t\0002\0\n"s));
  }

  void refuses_binary_files() {
    const std::string why =
        " has no tab, and bytes that are not text: this is a binary file, "
        "or UTF-16 without a byte order mark";
    CPPUNIT_ASSERT_EQUAL("!line 1" + why, loaded_as("\x7f"
                                                    "ELF\2\1\1\0\0\n"s));
    // Also where other lines look well, and from a source that cannot be read twice.
    CPPUNIT_ASSERT_EQUAL("!line 2" + why, loaded_as("\x89PNG\t\1\n\x1a\n"));
    // UTF-16 without a mark stores no key, in either byte order. Other NUL bytes are data.
    for (const std::string& text : {"a\0\t\0b\0\n\0"s, "\0a\0\t\0b\0\n"s, "\0a\0\tN-\0\n"s})
      CPPUNIT_ASSERT(loaded_as(text).starts_with("!line 1 has NUL bytes before and after its tab"));
    CPPUNIT_ASSERT_EQUAL("k\0y=\0;z\0=\0;"s, loaded_as("k\0y\t\0\nz\0\t\0\n"s));
    CPPUNIT_ASSERT(loaded_as("{\n  \"rkv_dump\": 1\n}\n{\n").contains("jq -c"));
  }

  void reads_exports_of_consul() {
    const std::string entries = R"(
	{
		"key": "web/port",
		"flags": 0,
		"value": "ODA="
	},
	{"key": "web/", "flags": 0, "value": ""}, {"Key": "gr\u00fcn", "Value": null},
	{"key": "x", "value": "?"}
)";
    CPPUNIT_ASSERT_EQUAL("web/port=80;web/=;gr\xc3\xbcn=;entry 4;"s,
                         loaded_as("[" + entries + "]\n"));
    CPPUNIT_ASSERT_EQUAL(""s, loaded_as("[]"));
    CPPUNIT_ASSERT_EQUAL("entry 4;!line 9: this is not JSON in UTF-8; is the file cut off here?"s,
                         loaded_as("[" + entries));
  }

  void reads_exports_of_etcd() {
    CPPUNIT_ASSERT_EQUAL(
        "a=1;b=;"s,
        loaded_as(R"({"header":{"cluster_id":14841639068965178418,"revision":3},"kvs":[)"
                  R"({"key":"YQ==","create_revision":2,"version":1,"value":"MQ=="},)"
                  R"({"key":"Yg==","create_revision":3,"version":1}],"count":2})"));
    CPPUNIT_ASSERT_EQUAL(""s, loaded_as("{\n  \"header\": {}\n}\n"));
  }

  void refuses_other_json() {
    for (const char* text : {R"({"a": [{"key": "YQ==", "value": "MQ=="}]})", R"(["a", 1])"}) {
      CPPUNIT_ASSERT(loaded_as(text).starts_with('!'));
    }
    CPPUNIT_ASSERT_EQUAL("[a]=1;{=2;"s, loaded_as("[a]\t1\n{\t2\n"));
  }

  void refuses_lines_that_cannot_be_stored() {
    load("a\t1\n\nno tab\n\tno key\nb\t2\nv\t" + std::string(kLargeBounds.value_size + 1, 'v') +
         "\nk" + std::string(2 * kLargeBounds.value_size, 'k') + "\nc\t3");
    const Pairs expected = {{"a", "1"}, {"b", "2"}, {"c", "3"}};
    CPPUNIT_ASSERT(pairs_ == expected);
    const Pairs failures = {
        {"line 3", "invalid: no tab between a key and a value"},
        {"line 4", "invalid: the key is empty, it needs at least 1 byte"},
        {"line 6", "over a limit: the value has 3145729 bytes, the limit is 3145728"},
        {"line 7", "invalid: no tab between a key and a value"},
    };
    CPPUNIT_ASSERT(failures_ == failures);
  }

  void takes_lines_up_to_the_limits() {
    const std::string key(kLargeBounds.key_size, 'k');
    const std::string value(kLargeBounds.value_size, 'v');
    load(key + "\t" + value + "\n" + key + "\t" + value + "v\n");
    CPPUNIT_ASSERT((pairs_ == Pairs{{key, value}}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, failures_.size());
  }

  void settles_before_it_waits() {
    const std::string path = directory_ + "/fifo";
    CPPUNIT_ASSERT(mkfifo(path.c_str(), 0600) == 0);
    const int writer = open(path.c_str(), O_RDWR);
    CPPUNIT_ASSERT(writer >= 0 && write(writer, "a\t1\n", 4) == 4);
    const auto file = InputFile::open(path);
    CPPUNIT_ASSERT(file.ok());
    // When there is nothing more to read, what was read must be settled; only then comes the rest.
    LoadSink sink = make_sink();
    sink.settle = [&] {
      CPPUNIT_ASSERT((pairs_ == Pairs{{"a", "1"}}));
      CPPUNIT_ASSERT(write(writer, "b\t2\n", 4) == 4);
      wanted_ = false;
    };
    load_file(*file.value(), {}, sink);
    close(writer);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, pairs_.size());
  }

  void stops_when_nothing_more_is_wanted() {
    LoadSink sink = make_sink();
    sink.put = [this](std::string key, std::string value) {
      pairs_.emplace_back(std::move(key), std::move(value));
      wanted_ = pairs_.size() < 2;
    };
    write_file("lines", "a\t1\nb\t2\nc\t3\nd\t4");
    load_file(*InputFile::open(directory_ + "/lines").value(), {}, sink);
    CPPUNIT_ASSERT((pairs_ == Pairs{{"a", "1"}, {"b", "2"}}));
  }

  void walks_a_directory_in_order() {
    std::filesystem::create_directories(directory_ + "/b/deep");
    write_file("b/deep/file", std::string("\0\n", 2));
    write_file("b.txt", "");
    write_file("a", "1");
    std::filesystem::create_symlink("a", directory_ + "/link");
    std::filesystem::create_symlink("b", directory_ + "/link-to-directory");
    std::filesystem::create_symlink("nowhere", directory_ + "/dangling");
    CPPUNIT_ASSERT(mkfifo((directory_ + "/fifo").c_str(), 0600) == 0);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{3}, load_directory(directory_, {}, make_sink()));
    const Pairs expected = {
        {"a", "1"}, {"b.txt", ""}, {"b/deep/file", std::string("\0\n", 2)}, {"link", "1"}};
    CPPUNIT_ASSERT(pairs_ == expected);
    CPPUNIT_ASSERT(failures_.empty());
  }

  void tells_of_files_it_cannot_load() {
    write_file("big", std::string(kLargeBounds.value_size + 1, 'v'));
    write_file("just", std::string(kLargeBounds.value_size, 'v'));
    load_directory(directory_ + "/absent", {}, make_sink());
    load_directory(directory_, {}, make_sink());
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, pairs_.size());
    CPPUNIT_ASSERT_EQUAL(std::string("just"), pairs_[0].first);
    const Pairs failures = {{directory_ + "/absent", "error: No such file or directory"},
                            {"", "over a limit: " + directory_ +
                                     "/big has more than 3145728 bytes, which is the limit"}};
    CPPUNIT_ASSERT(failures_ == failures);
  }

  void tells_how_far_it_is() {
    using Reached = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
    Reached reached;
    LoadSink sink = make_sink();
    sink.reached = [&reached](std::uint64_t done, std::uint64_t total) {
      reached.emplace_back(done, total);
    };
    write_file("lines", "a\t1\nbc\t2");
    load_file(*InputFile::open(directory_ + "/lines").value(), {}, sink);
    CPPUNIT_ASSERT((reached == Reached{{8, 8}}));
    reached.clear();
    write_file("other", "1");
    load_directory(directory_, {}, sink);
    CPPUNIT_ASSERT((reached == Reached{{1, 2}, {2, 2}}));
  }

  void cuts_input_into_lines() {
    constexpr std::size_t kMax = 100'000;
    const std::string longest(kMax, 'x');
    write_file("lines", "a\n\n" + longest + "\n" + longest + "y\n" + longest + longest + longest +
                            "\nb" + std::string(1, '\0') + "\nend");
    const auto file = InputFile::open(directory_ + "/lines");
    LineReader reader(*file.value(), kMax);
    const auto next = [&reader]() -> std::string {
      const Result<std::optional<std::string>> line = reader.next();
      return line.ok() ? line.value().value_or("(end)") : line.status().to_string();
    };
    const std::string too_long =
        "over a limit: a line has more than 100000 bytes, which is the limit";
    for (const std::string& expected :
         {std::string("a"), std::string(), longest, too_long, too_long, std::string("b\0", 2),
          std::string("end"), std::string("(end)"), std::string("(end)")}) {
      CPPUNIT_ASSERT_EQUAL(expected, next());
    }
  }

 private:
  LoadSink make_sink() {
    return {[this](std::string key, std::string value) {
              pairs_.emplace_back(std::move(key), std::move(value));
            },
            [this](const std::string& name, const Status& status) {
              failures_.emplace_back(name, status.to_string());
            },
            [this](const std::string& text) { note_ = text; }, [] {}, [this] { return wanted_; }};
  }

  void write_file(const std::string& name, const std::string& content) {
    std::ofstream(directory_ + "/" + name, std::ios::binary) << content;
  }

  void load(const std::string& content) {
    write_file("lines", content);
    load_file(*InputFile::open(directory_ + "/lines").value(), rules_, make_sink());
    const Status checked =
        check_file(*InputFile::open(directory_ + "/lines").value(), rules_, [](auto, auto) {});
    const auto refused = [](const auto& failure) { return failure.first.empty(); };
    CPPUNIT_ASSERT_EQUAL(std::none_of(failures_.begin(), failures_.end(), refused), checked.ok());
  }

  // What such a content is loaded as; the reason if it is refused.
  std::string loaded_as(const std::string& content) {
    pairs_.clear();
    failures_.clear();
    load(content);
    std::string text;
    for (const auto& [key, value] : pairs_) text += fmt::format("{}={};", key, value);
    for (const auto& [name, why] : failures_) {
      text += name.empty() ? "!" + why.substr(why.find("lines: ") + 7) : name + ";";
    }
    return text;
  }

  std::unique_ptr<contract::TemporaryDirectory> owned_;
  std::string directory_;
  Pairs pairs_;
  Pairs failures_;
  std::string note_;
  bool wanted_ = true;
  LoadRules rules_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(LoadSourceTest);

}  // namespace rkv::cli
