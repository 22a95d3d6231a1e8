#include <cppunit/extensions/HelperMacros.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "rkv/bulk/load_source.h"

namespace rkv::cli {
namespace {

// A text, and after it another one again and again, if that is not empty.
class RepeatingInput : public Input {
 public:
  RepeatingInput(std::string name, std::string_view text, std::string_view repeated,
                 std::size_t piece)
      : name_(std::move(name)), rest_(text), piece_(piece) {
    while (!repeated.empty() && repeated_.size() < piece) repeated_ += repeated;
  }
  Result<std::size_t> read(char* buffer, std::size_t size) override {
    if (rest_.empty()) rest_ = repeated_;
    const std::size_t count = rest_.copy(buffer, std::min(size, piece_));
    rest_.remove_prefix(count);
    total_ += count;
    CPPUNIT_ASSERT_MESSAGE("endless input is refused", total_ < 2 * kLoadLineMax);
    return count;
  }
  bool ready() const override { return true; }
  const std::string& name() const override { return name_; }

 private:
  const std::string name_;
  std::string_view rest_;
  std::string repeated_;
  const std::size_t piece_;
  std::size_t total_ = 0;
};

}  // namespace

class LoadFormatsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LoadFormatsTest);
  CPPUNIT_TEST(keeps_known_forms_under_any_name);
  CPPUNIT_TEST(follows_the_ending);
  CPPUNIT_TEST(reads_a_template_as_its_original);
  CPPUNIT_TEST(names_comments_when_it_refuses_csv);
  CPPUNIT_TEST(warns_of_other_encodings);
  CPPUNIT_TEST(warns_of_other_dialects);
  CPPUNIT_TEST(warns_of_headers);
  CPPUNIT_TEST(names_the_form_that_it_refuses);
  CPPUNIT_TEST(warns_of_lines_that_look_different);
  CPPUNIT_TEST(warns_of_empty_input);
  CPPUNIT_TEST(reads_env);
  CPPUNIT_TEST(reads_properties);
  CPPUNIT_TEST(reads_csv);
  CPPUNIT_TEST(reads_plain_json);
  CPPUNIT_TEST(reads_what_get_prints);
  CPPUNIT_TEST(decodes_only_exports);
  CPPUNIT_TEST(refuses_partial_exports);
  CPPUNIT_TEST(tells_what_is_wrong_with_json);
  CPPUNIT_TEST(refuses_endless_input);
  CPPUNIT_TEST(streams_large_json);
  CPPUNIT_TEST_SUITE_END();

 public:
  void keeps_known_forms_under_any_name() {
    for (const char* name : {"f", "f.csv", "f.env", "f.json", "f.properties"}) {
      expect(name, "\n [{\"key\":\"a\",\"flags\":0,\"value\":\"MQ==\"}]", "a=1;");
      expect(name, R"({"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}]})", "a=1;");
      expect_refused(name, "{\"rkv_dump\":1}\n", "the dump has no end");
    }
    for (const char* name : {"f", "f.csv", "f.env", "f.json"}) {
      expect(name, "a[0]\tx=1,2\nb\t5\" disk\n", "a[0]=x=1,2;b=5\" disk;");
      expect(name, "a\t1\nwrong\n", "a=1;line 2;");
    }
  }

  void follows_the_ending() {
    expect("f.properties", "host:\tdb1\nport\t= 1\n", "host=db1;port=1;");
    expect("f.properties", "a\t\\u00fc\\\\\nb\t\n", "a=\xc3\xbc\\;b=;");
    expect("f.properties", "#\tnothing\n", "", "has no keys");
    expect("f.env", "A=1\t# one\n", "A=1;");
    expect("f.env", "export\tA=1\n", "A=1;");
    expect("f.json", "{\"a\":\t1}\n", "a=1;");
    expect("f.csv", "a,\"1\t2\"\n", "a=1\t2;", kFirstRow);
    expect("f.csv", "key\tvalue\na\t1\n", "a=1;");
    expect("f.csv", "a\t1\nb\t\"2\"\n", "a=1;b=2;", kFirstRow);
  }

  void reads_a_template_as_its_original() {
    for (const char* name : {"env.example", "a/ENV.sample.gz", "app.env.template", "env.dist"}) {
      expect(name, "# ports\nA='1'\n", "A=1;");
    }
    expect("app.properties.example", "a=\\u0031\n", "a=1;");
    expect("t.csv.sample", "key,value\na,1\n", "a=1;");
    expect("app.properties.example", "a\t= 1\n", "a=1;");
    expect("app.properties.dist", "a: 1\n", "a=1;");
    expect("env.example", "A=1\t# the first\nB=2\n", "A=1;B=2;");
    expect("env.sample", "#\tcopy this\nA=1\n", "A=1;");
    expect("app.json.sample", R"({"a": "1"})", "a=1;");
    for (const char* name : {"myenv.example", "env.py", "env.example/f", "example"}) {
      expect_refused(name, "A=1\n", "--format env");
    }
  }

  void names_comments_when_it_refuses_csv() {
    const auto check = [this](const std::string& comment) {
      const std::string text = comment + "\r\nKey,Value\r\na,1\r\n";
      rules_.comments = false;
      expect_refused("f.csv", text, "--comments leaves out");
      rules_.comments = true;
      expect("f.csv", text, "a=1;");
    };
    for (const char* each : {"#TYPE System.Object", "# one, two", "# a 5\" disk", "# a,\"b"}) {
      check(each);
    }
    rules_.comments = false;
    const std::string reason = load("f.csv", "a,\"\n#\"\nb\n", {}).refusal.reason();
    CPPUNIT_ASSERT(reason.contains("line 3") && !reason.contains("--comments"));
  }

  void warns_of_other_encodings() {
    const auto check = [this](const char* name, char separator) {
      expect(name, fmt::format("a{}\xc3\xb6\n", separator), "a=\xc3\xb6;");
      expect(name, fmt::format("a{0}1\nb{0}\xf6\n", separator), "a=1;b=\xf6;", "is line 2");
      expect(name, fmt::format("\xf6{}1\n", separator), "\xf6=1;", "UTF-8");
      expect(name, fmt::format("a{0}1\n\xef\xbb\xbfz{0}2\n", separator), "a=1;\xef\xbb\xbfz=2;",
             "byte order mark");
    };
    check("f", '\t');
    rules_.header = false;
    check("f.csv", ',');
    rules_.header.reset();
    check("f.env", '=');
    check("f.properties", '=');
    expect("f.properties", "# \xf6\na=1\n", "a=1;");
    rules_.format = LoadFormat::kGet;
    check("f", '\t');
    expect("f", "a\t\\xf6\n", "a=\xf6;");
    rules_.format = LoadFormat::kTsv;
    expect("f", "a\t\xf6\n", "a=\xf6;");
  }

  void warns_of_other_dialects() {
    expect(".env", "A=`x y`\n", "A=`x y`;", "backticks");
    expect(".env", "A=x\\ y\n", "A=x\\ y;", "an escape");
    expect(".env", "A=-a \\\n-Dx=1\n", "A=-a \\;-Dx=1;", "does not continue");
    expect(".env", "A=\"x\\\ny\"\n", "A=x\\\ny;", "does not continue");
    expect(".env", ";old=1\n", ";old=1;", "part of the key");
    expect(".env", "A+=1\n", "A+=1;", "part of the key");
    expect(".env", "A=C:\\dir\\\nB=x`y\nC='`x`'\n//h/p=a;b\n",
           "A=C:\\dir\\;B=x`y;C=`x`;//h/p=a;b;");
    expect("f.properties", "export A=1\n", "export=A=1;", "another format");
    expect("f.properties", "[my part]\n", "[my=part];", "another format");
    expect("f.properties", ";old=1\n", ";old=1;", "another format");
    expect("f.properties", "export=A=1\n[0]=[1]\n", "export=A=1;[0]=[1];");
    expect("f.csv", "'a','1'\n", "'a'='1';", "single quotes");
    expect("f", "# a\tb\n", "# a=b;", "--comments");
    expect("f", "#fff\twhite\n", "#fff=white;");
  }

  void warns_of_headers() {
    expect("f.csv", "Setting,Value\n", "Setting=Value;", "a header");
    expect("f.csv", "Name,Code\n", "Name=Code;", "a header");
    expect("f.csv", "Key,English\n", "Key=English;", "a header");
    expect("f", "\nuser_id\temail\n", "user_id=email;", "line 2 looks like a header");
    expect("f.csv", "name,Ada\nid,code\n", "name=Ada;id=code;", kFirstRow);
    expect("f.csv", "iso2,German\nde,Deutsch\n", "iso2=German;de=Deutsch;", kFirstRow);
    rules_.header = false;
    expect("f.csv", "Name,Code\n", "Name=Code;");
  }

  void names_the_form_that_it_refuses() {
    using std::string_view_literals::operator""sv;
    expect_refused("f", "# settings\nNAME=My App\n", "--format env");
    expect_refused("f", "a;1\nb;2\n", "--format csv");
    expect_refused("f", R"({"key1":"a"})", "--format json");
    expect_refused("f", "# mine\n[\n]", "JSON after a comment");
    expect_refused("f", "PK\x03\x04\t1\n", "zip");
    expect_refused("f", "\0a\0\t\0b\0\n"sv, "UTF-16");
    rules_.comments = true;
    expect_refused("f", "# settings\nhost = db1\n", "--format env");
    expect_refused("f", "a 1\nNAME=My App\n", "--format env");
    expect("f.env", "# settings\nNAME=My App\nhost = db1\n", "NAME=My App;host=db1;");
    expect("f.env", "a -o=1\n", "a=-o=1;");
    expect("f", "host: db1\n", "host:=db1;", "colon");
    rules_.format = LoadFormat::kTsv;
    expect("f", "cn=a b\n", "cn=a=b;");
  }

  void warns_of_lines_that_look_different() {
    expect("f", "a\t1\t\n", "a=1\t;", "third column");
    expect("f", "Key\tValue\n", "Key=Value;", "a header");
    expect("f", "a\1\t1\n", "a\1=1;", "binary");
    expect("f", "a\tC:\\\\dir\n", "a=C:\\\\dir;", "--format get");
    expect("f", "a\t\\\\host\\share\n", "a=\\\\host\\share;");
    rules_.format = LoadFormat::kTsv;
    expect("f.csv", "a,b\t\\\\\t\n", "a,b=\\\\\t;");
  }

  void warns_of_empty_input() {
    for (const char* name : {"f", "f.dump", "f.csv", "f.json"}) {
      expect(name, "", "", "is empty");
      expect(name, "\n", "", "has no keys");
    }
    expect("f.env", "# nothing\n", "", "has no keys");
    expect("f.json", "[]", "");
    expect("f.json", "{}", "");
  }

  void reads_env() {
    expect(".env", "# c\r\n\r\n export A = x y # c\r\nB=\r\nC=a#b=c", "A=x y;B=;C=a#b=c;");
    expect(".env.local", "A=\"x\\n\\\"\\$y\\d\" # c\nB='$a\\n\n# b'\n",
           "A=x\n\"$y\\d;B=$a\\n\n# b;");
    expect("a.ENV.gz", "A=${B}/c\n", "A=${B}/c;", "$variable");
    expect(".env", "A= #fff\n", "A=;", "only a # comment");
    expect_refused(".env", "A=1\nB=\"x\nC=2\n", "line 2: a quote is not closed");
    expect_refused(".env", "A='it's'\n", "text follows");
    expect_refused(".env", "[part]\nA=1\n", "line 1: no =");
    expect_refused(".env", "a b=1\n", "a blank");
    expect_refused(".env", "=1\n", "the key is empty");
    expect_refused(".env", "A=1\rB=2\r", "a CR");
  }

  void reads_properties() {
    expect("f.properties", "! c\n# c\\\na = 1\nb:2 \nc 3\nd\\ e\\==x\\\n   y\\\\\nf=\\t\\",
           "a=1;b=2 ;c=3;d e==xy\\;f=\t;");
    expect("f.properties", "a=\\u00fc\\ud83d\\ude00\n", "a=\xc3\xbc\xf0\x9f\x98\x80;");
    expect("f.properties", "a='1'\n", "a='1';", "a quote");
    expect("f.properties", "a\n", "a=;", "a key alone");
    expect_refused("f.properties", "a=C:\\users\n", "\\u needs");
    expect_refused("f.properties", "a=\\ud83d\n", "\\u needs");
  }

  void reads_csv() {
    expect("f.csv", "a,1\r\n\r\n,\r\n\"b,\",\"x\"\"\n\ny\"\r\nc,,,", "a=1;b,=x\"\n\ny;c=;",
           kFirstRow);
    expect("f.csv", "Key;Value\na;1,5\n", "a=1,5;");
    expect("f.csv", "id,value,name\n7,1,a\n", "a=1;");
    expect("f.csv", "sep=|\na|1,2\n", "a=1,2;", kFirstRow);
    expect("f.csv", "a,1\rb,2\r", "a=1;b=2;", kFirstRow);
    expect("f.csv", "a;1,5\n", "a=1,5;", "two kinds of separators");
    expect("f.csv", "a, 1\n", "a= 1;", "a blank");
    expect("f.csv", "a,\xfc\n", "a=\xfc;", "UTF-8");
    expect_refused("f.csv", "a,1\nb,1,5\n", "line 2: 3 columns and not 2");
    expect("f.csv", "# a,b\n", "# a=b;", "--comments");
    expect_refused("f.csv", "Report,\nkey,value\n", "line 2: a header that is not the first row");
    expect_refused("f.csv", "Title\na,1\n", "line 1: 1 column and not 2");
    expect_refused("f.csv", "a,1\nb,\"x\nc,2\n", "line 2: a quote is not closed");
    expect_refused("f.csv", "a,5\" disk\n", "a quote is misplaced");
    expect_refused("f.csv", "a" + std::string(2000, ','), "more than 1024 columns");
    rules_.header = false;
    expect("f.csv", "key,value\n", "key=value;");
    rules_.header = true;
    expect("f.csv", "id,mail\na,1\n", "a=1;");
    expect_refused("f", "id\tmail\n", "--header goes with CSV");
    rules_.format = LoadFormat::kCsv;
    rules_.comments = true;
    expect("f", "# a, b\nid\tmail\n\"a\"\t1\n", "a=1;");
  }

  void reads_plain_json() {
    expect("f.json", R"({"key":"prod","b":1.50,"c":true,"header":-0,"e":123456789012345678901})",
           "key=prod;b=1.50;c=true;header=-0;e=123456789012345678901;");
    for (const char* text : {R"({"a":1,"b":null})", R"({"a":[1]})", R"({"header":{"title":"x"}})",
                             R"({"header":{},"a":1})", R"({"a":1,"entries":[]})"}) {
      expect_refused("f.json", text, "map_values");
    }
  }

  void reads_what_get_prints() {
    const std::string entry = R"("version":1,"created":2,"modified":2)";
    const std::string list = R"({"entries":[{"key":"a","value_base64":"/w==",)" + entry + "}],";
    expect("f", list + R"("complete":true})", "a=\xff;");
    expect("f", list + R"("missing":[{"key":"b"}],"position":2})", "a=\xff;");
    expect("f.json", "{\n\"key\":\"a\",\"value\":\"1\"," + entry + ",\"position\":2}", "a=1;");
    expect_refused("f", list + R"("complete":false})", "not complete");
    expect_refused("f", R"({"entries":[{"key":"a",)" + entry + "}]}", "--keys-only");
    rules_.format = LoadFormat::kGet;
    expect("f", list + R"("complete":true})", "a=\xff;");
    expect("f", "{\\x09\tC:\\\\dir\\x0a\n \t\n", "{\t=C:\\dir\n; =;");
    expect_refused("f", "a\tC:\\dir\n", "--format tsv");
    expect_refused("f", "a\n", "--keys-only");
  }

  void decodes_only_exports() {
    const std::string list = R"([{"key":"a","value":"MQ=="}])";
    const std::string kvs = R"({"kvs":[{"key":"YQ==","value":"MQ=="}]})";
    expect_refused("f.json", list, "no \"flags\"");
    expect_refused("f.json", kvs, "--format etcd");
    expect_refused("f", R"([{"key":"a","val":"YQ=="}])", "needs a \"key\" and a \"value\"");
    expect_refused("f", R"([{"rkv_dump":1},{"key":"a","value":"prod"}])",
                   "a dump as one JSON list");
    expect("f", R"([{"key":"a","flags":0,"val":"YQ=="}])", "entry 1;");
    expect("f", R"({"header":{},"kvs":[{"key":"YQ==","val":"YQ=="}]})", "entry 1;");
    expect("f", R"([{"key":"a","flags":7,"value":""}])", "a=;", "1 key with flags");
    expect("f", R"({"count":1,"kvs":[{"key":"YQ==","mod_revision":2,"value":"MQ==","lease":7}]})",
           "a=1;", "1 key with a lease");
    rules_.format = LoadFormat::kJson;
    expect("f", list, "a=MQ==;");
    rules_.format = LoadFormat::kConsul;
    expect("f", list, "a=1;");
    rules_.format = LoadFormat::kEtcd;
    expect("f", kvs, "a=1;");
  }

  void refuses_partial_exports() {
    const std::string part =
        R"({"header":{},"kvs":[{"key":"YQ==","value":"MQ=="}],"more":true,"count":5})";
    const std::string keys = R"({"header":{},"kvs":[{"key":"YQ==","version":1}],"count":1})";
    CPPUNIT_ASSERT_EQUAL(std::string(), expect_refused("f", part, "it has 1 key of 5"));
    CPPUNIT_ASSERT_EQUAL(std::string(), expect_refused("f", keys, "--keys-only"));
    expect_refused("f", R"({"header":{"revision":2},"count":5})", "it has 0 keys of 5");
    rules_.format = LoadFormat::kEtcd;
    expect("f", part, "a=1;", "not complete");
    expect("f", keys, "a=;");
  }

  void tells_what_is_wrong_with_json() {
    using std::string_view_literals::operator""sv;
    expect_refused("f", R"([{"key":"a","flags":1e999}])", "a number is too large");
    expect_refused("f.json", "{\"a\":1,\n}\n", "line 2: this is not JSON in UTF-8, which has no");
    expect_refused("f.json", "{\"a\":1,\n", "cut off");
    expect_refused("f.json", "{\"a\":1}\n{\"b\":2}\n", "line 2: text follows");
    expect_refused("f.json", "{}\0{}"sv, "NUL");
  }

  void refuses_endless_input() {
    using std::string_view_literals::operator""sv;
    const auto expect_limit = [this](const char* name, std::string_view text,
                                     std::string_view repeated) {
      CPPUNIT_ASSERT_EQUAL(StatusCode::kOverLimit, load(name, text, repeated).refusal.code());
    };
    expect_limit("f", "", "\0"sv);
    expect_limit("f", "a\t", "x");
    expect_limit("f", "[", " ");
    expect_limit("f", "[{\"x\":", "[");
    expect_limit("f", "[{\"x\":[", "[],");
    expect_limit("f", "[{\"x\":\"", "x");
    expect_limit("f", "[{\"x\":", "1");
    expect_limit("f.env", "A='", "x\n");
    expect_limit("f.csv", "a,\"", "xxxxxxx\n");
    expect_limit("f.properties", "a=", "x\\\n");
  }

  void streams_large_json() {
    const std::string field = fmt::format("\"a\":\"{}\",", std::string(kValueSizeMax, 'v'));
    RepeatingInput input("f.json", "{", field, kWhole);
    int keys = 0;
    const LoadSink sink = {[&keys](const std::string&, const std::string&) { ++keys; },
                           [](const std::string&, const Status&) { CPPUNIT_FAIL("a failure"); },
                           [](const std::string&) {}, [] {}, [&keys] { return keys < 18; }};
    load_input(input, {}, sink);
    CPPUNIT_ASSERT_EQUAL(18, keys);
  }

 private:
  static constexpr std::size_t kWhole = 64 * 1024;
  static constexpr std::string_view kFirstRow =
      "the first row is stored as a key; say with --header";

  struct Loaded {
    std::string entries;  // "KEY=VALUE;", or the name of what has failed and ";"
    std::string notes;
    Status refusal;
  };

  Loaded load(const char* name, std::string_view text, std::string_view repeated,
              std::size_t piece = kWhole) const {
    Loaded loaded;
    const LoadSink sink = {[&loaded](const std::string& key, const std::string& value) {
                             loaded.entries += fmt::format("{}={};", key, value);
                           },
                           [&loaded](const std::string& what, const Status& status) {
                             if (what.empty()) loaded.refusal = status;
                             if (!what.empty()) loaded.entries += what + ";";
                           },
                           [&loaded](const std::string& note) { loaded.notes += note; }, [] {},
                           [] { return true; }};
    RepeatingInput input(name, text, repeated, piece);
    load_input(input, rules_, sink);
    return loaded;
  }

  // `note`: a part of it; empty if there must be none.
  void expect(const char* name, std::string_view text, const std::string& entries,
              std::string_view note = {}) const {
    for (const std::size_t piece : {kWhole, std::size_t{1}}) {
      const Loaded loaded = load(name, text, {}, piece);
      const std::string message = fmt::format("{}: {}: {}", name, text, loaded.notes);
      CPPUNIT_ASSERT_EQUAL_MESSAGE(message, std::string(), loaded.refusal.reason());
      CPPUNIT_ASSERT_EQUAL_MESSAGE(message, entries, loaded.entries);
      CPPUNIT_ASSERT_MESSAGE(message,
                             note.empty() ? loaded.notes.empty() : loaded.notes.contains(note));
    }
  }

  // Returns what was stored before the refusal.
  std::string expect_refused(const char* name, std::string_view text, std::string_view why) const {
    const Loaded loaded = load(name, text, {});
    CPPUNIT_ASSERT_MESSAGE(fmt::format("{}: {}: {}", name, text, loaded.refusal.reason()),
                           loaded.refusal.reason().contains(why));
    return loaded.entries;
  }

  LoadRules rules_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(LoadFormatsTest);

}  // namespace rkv::cli
