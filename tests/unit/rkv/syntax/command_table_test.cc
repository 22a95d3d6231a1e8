#include "rkv/syntax/command_table.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "rkv/handlers.h"
#include "rkv/syntax/completion.h"
#include "rkv/syntax/help.h"
#include "rkv/syntax/manual.h"

namespace rkv::cli {
namespace {

using Texts = std::vector<std::string>;

Texts lines_of(const std::string& text) {
  Texts lines;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = text.find('\n', begin);
    lines.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return lines;
}

std::string nearest(std::string_view typed) {
  const CommandSpec* const command = nearest_command(typed, false);
  return command == nullptr ? "" : std::string(command->name);
}

Texts words_for(const Texts& before, const std::string& typed) {
  Texts texts;
  for (const Choices::Word& word : choices_for(before, typed, false).words) {
    texts.push_back(word.text);
  }
  return texts;
}

}  // namespace

class CommandTableTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(CommandTableTest);
  CPPUNIT_TEST(finds_commands_by_aliases_and_in_either_case);
  CPPUNIT_TEST(finds_the_nearest_command);
  CPPUNIT_TEST(options_have_names_of_their_own_and_real_commands);
  CPPUNIT_TEST(each_command_has_one_handler);
  CPPUNIT_TEST(help_fits_a_terminal);
  CPPUNIT_TEST(the_manual_has_every_command_and_option);
  CPPUNIT_TEST(completes_a_command_line);
  CPPUNIT_TEST(completes_lines_of_the_shell);
  CPPUNIT_TEST_SUITE_END();

 public:
  void finds_commands_by_aliases_and_in_either_case() {
    CPPUNIT_ASSERT_EQUAL(std::string("put"), to_command_name("pUt", true));
    CPPUNIT_ASSERT_EQUAL(std::string("put"), to_command_name("SET", false));
    for (const char* alias : {"del", "DELETE", "rm"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("del"), to_command_name(alias, false));
    }
    for (const char* alias : {"ls", "list", "Keys"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("ls"), to_command_name(alias, true));
    }
    CPPUNIT_ASSERT_EQUAL(std::string("exit"), to_command_name("QUIT", true));
    CPPUNIT_ASSERT(find_command("exit", false) == nullptr);
    CPPUNIT_ASSERT(find_command("shell", true) == nullptr);
    CPPUNIT_ASSERT(find_command("", false) == nullptr);
  }

  void finds_the_nearest_command() {
    CPPUNIT_ASSERT_EQUAL(std::string("get"), nearest("gte"));
    CPPUNIT_ASSERT_EQUAL(std::string("status"), nearest("stat"));
    CPPUNIT_ASSERT_EQUAL(std::string("ls"), nearest("KYES"));
    CPPUNIT_ASSERT_EQUAL(std::string("replicas"), nearest("replcias"));
    for (const char* other : {"", "frob", "observe", "x", "exit"}) {
      CPPUNIT_ASSERT_EQUAL_MESSAGE(other, std::string(), nearest(other));
    }
  }

  void options_have_names_of_their_own_and_real_commands() {
    for (const OptionSpec& option : option_table()) {
      const std::string name = "--" + std::string(option.name);
      if (option.commands.empty()) CPPUNIT_ASSERT_MESSAGE(name, find_option(name) == &option);
      if (option.letter != '\0') {
        CPPUNIT_ASSERT_MESSAGE(name, find_option(std::string{'-', option.letter}) == &option);
      }
      for_each_word(option.commands, [&](std::string_view each) {
        const CommandSpec* const command = find_command(each, false);
        CPPUNIT_ASSERT_MESSAGE(name, command != nullptr && command->name == each);
        CPPUNIT_ASSERT_MESSAGE(name, find_option(name, each) == &option);
      });
    }
  }

  void each_command_has_one_handler() {
    for (const CommandSpec& command : command_table()) {
      const auto count =
          std::ranges::count(kCommandHandlers, command.name, &CommandHandler::command);
      CPPUNIT_ASSERT_MESSAGE(std::string(command.name), count == (command.name == "exit" ? 0 : 1));
    }
    CPPUNIT_ASSERT_EQUAL(command_table().size() - 1, kCommandHandlers.size());
  }

  void help_fits_a_terminal() {
    Texts pages = {general_help(false), general_help(true), topic_help("options", false)};
    for (const CommandSpec& command : command_table()) {
      pages.push_back(topic_help(command.name, command.place == Place::kShell));
    }
    for (const std::string& page : pages) {
      const Texts lines = lines_of(page);
      CPPUNIT_ASSERT_MESSAGE(page, lines.size() > 1 && lines.size() <= 24);
      for (const std::string& line : lines) CPPUNIT_ASSERT_MESSAGE(line, line.size() <= 80);
    }
    CPPUNIT_ASSERT_EQUAL(std::string(), topic_help("frob", false));
    CPPUNIT_ASSERT_EQUAL(topic_help("del", false), topic_help("DELETE", false));
  }

  void the_manual_has_every_command_and_option() {
    const std::string manual = manual_sections();
    for (const CommandSpec& command : command_table()) {
      const std::string heading = "\n.SS " + std::string(command.name);
      CPPUNIT_ASSERT_EQUAL(command.place != Place::kShell, manual.contains(heading));
    }
    for (const OptionSpec& option : option_table()) {
      std::string name = "\\-\\-" + std::string(option.name);
      for (std::size_t i = 4; (i = name.find('-', i)) != name.npos; i += 2) name.insert(i, 1, '\\');
      CPPUNIT_ASSERT_MESSAGE(name, manual.contains(name));
    }
    CPPUNIT_ASSERT(manual.contains("printf 'put a 1\\enget a\\en' | rkv shell\n"));
  }

  void completes_a_command_line() {
    CPPUNIT_ASSERT((words_for({}, "de") == Texts{"del", "demo"}));
    CPPUNIT_ASSERT((words_for({"-s", "get"}, "sta") == Texts{"status"}));
    CPPUNIT_ASSERT((words_for({"get"}, "--co") == Texts{"--consistency", "--count-only"}));
    CPPUNIT_ASSERT((words_for({}, "--pre").empty()));
    CPPUNIT_ASSERT((words_for({"-w"}, "") == Texts{"json", "simple", "table"}));
    CPPUNIT_ASSERT((words_for({}, "--output=t") == Texts{"--output=table"}));
    CPPUNIT_ASSERT((words_for({"help"}, "o") == Texts{"options"}));
    CPPUNIT_ASSERT((words_for({"completion"}, "") == Texts{"bash", "fish", "zsh"}));
    struct Case {
      Texts before;
      const char* typed;
      Choices::Kind kind;
    };
    for (const Case& each : std::vector<Case>{
             {{"get"}, "", Choices::Kind::kKeys},
             {{"get", "a", "--limit", "1"}, "b", Choices::Kind::kKeys},
             {{"LIST"}, "", Choices::Kind::kKeys},
             {{"list", "a"}, "", Choices::Kind::kWords},
             {{"dump", "--prefix"}, "a", Choices::Kind::kKeys},
             {{"put"}, "", Choices::Kind::kKeys},
             {{"put", "k"}, "v", Choices::Kind::kWords},
             {{"put", "k"}, "@v", Choices::Kind::kFiles},
             {{"load"}, "", Choices::Kind::kFiles},
             {{"-f"}, "", Choices::Kind::kFiles},
             {{"frob"}, "", Choices::Kind::kWords},
         }) {
      const Choices choices = choices_for(each.before, each.typed, false);
      CPPUNIT_ASSERT_MESSAGE(each.before.front(), choices.kind == each.kind);
      CPPUNIT_ASSERT_MESSAGE(each.before.front(), choices.words.empty());
    }
  }

  void completes_lines_of_the_shell() {
    CPPUNIT_ASSERT_EQUAL(std::string("tatus "), complete("s").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("ATUS "), complete("  sT").inserted);
    CPPUNIT_ASSERT((complete("d").candidates == Texts{"del", "demo", "du", "dump"}));
    CPPUNIT_ASSERT_EQUAL(std::string(), complete("de").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("eys-only "), complete("get --k").inserted);
    CPPUNIT_ASSERT((complete("put k v --if-").candidates ==
                    Texts{"--if-absent", "--if-value", "--if-version"}));
    CPPUNIT_ASSERT_EQUAL(std::string("ual "), complete("get --consistency event").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("on "), complete("put -w js").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("eplicas "), complete("HELP r").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("ace "), complete("tr").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("ut "), complete("trace --plot a.svg p").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("ot "), complete("trace --pl").inserted);
    CPPUNIT_ASSERT_EQUAL(std::string("bsent "), complete("trace put k v --if-a").inserted);
    for (const char* line : {"x", "get p", "get ", "help help ", "get --ser"}) {
      const Completion completion = complete(line);
      CPPUNIT_ASSERT_MESSAGE(line, completion.inserted.empty() && completion.candidates.empty());
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(CommandTableTest);

}  // namespace rkv::cli
