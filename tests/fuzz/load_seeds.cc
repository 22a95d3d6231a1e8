// The first inputs of the targets for the files of rkv load.

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "corpus.h"

namespace rkv::fuzz {

void add_load_seeds(std::map<std::string, std::vector<std::string>>& seeds) {
  // `options`: the bytes before the size of the pieces. `name`: the first byte for load_any.
  const auto add = [&seeds](const char* target, const std::string& options, char name,
                            std::initializer_list<std::string_view> files) {
    for (const std::string_view file : files) {
      seeds[target].push_back(options + '\2' + std::string(file));
      seeds["load_any"].push_back(std::string{name, '\7'} + std::string(file));
    }
  };
  add("load_lines", "\1", '\x40', {"# c\na\t1\n\nb  2 \nc=3 4\n", "a\t\"1\"\t\r\nb\t\\\\\r\n"});
  add("load_get", "", '\0', {"a\\x09\tC:\\\\dir\\x0a\nb\t\n"});
  add("load_csv", "\1", '\1', {"a,1\r\n\"b,\",\"x\"\"\ny\"\r\n,\r\nc,,", "sep=;\na;1,5\n"});
  add("load_csv", "\4", '\1', {"# c\nid;Value;Key\n1;2;3\n"});
  add("load_env", "", '\2', {"# c\nexport A = x # c\nB=\"\\n\\\"$C\nd\"\r\nE='f' # g\nH="});
  add("load_properties", "", '\4', {"! c\na\\ b = 1\\\n  2\nc:\\u00fc\\ud83d\\ude00\nd e\nf"});
  add("load_json", "\3", '\3',
      {R"({"a":"\u00fc","b":-1.5e3,"c":true})", R"([{"key":"a","value":8080}])",
       R"([{"key":"a","flags":1,"value":"MQ=="},{"Key":"b","Value":null,"x":[{}]}])",
       R"({"header":{"revision":2},"kvs":[{"key":"YQ==","value":"MQ==","lease":1}],"more":false})",
       R"({"entries":[{"key":"a","value_base64":"/w==","version":1}],"complete":true})",
       R"({"version":1,"created":1,"modified":1,"position":1,"key":"a","value":"1"})"});
  seeds["load_any"].push_back("\x80\7{\"rkv_dump\":1}\n{\"key\":\"a\",\"value\":\"1\"}\n");
  // "a\t1\n" as gzip with zeros after it, as zstd after a frame to skip, and in UTF-16.
  for (const char* hex :
       {"1f8b08000000000000034be434e40200599a878b040000000000",
        "502a4d18040000001100000028b52ffd00582100006109310a", "fffe6100090031000a003dd800de"}) {
    add("load_packed", "", '\0', {from_hex(hex).value_or("")});
  }
}

}  // namespace rkv::fuzz
