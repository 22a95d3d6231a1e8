#include "rkv/io/question.h"

#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <string>

namespace rkv::cli {

// Standard input may be a file, so the answer comes from the terminal itself.
Status ask_for_yes(std::string_view action) {
  std::ifstream terminal(isatty(STDIN_FILENO) != 0 ? "/dev/stdin" : "/dev/tty");
  if (!terminal) terminal.open("/dev/tty");
  if (!terminal.is_open()) return Status::invalid("there is no terminal to ask at: give --yes");
  std::fputs(("Type yes to " + std::string(action) + ": ").c_str(), stderr);
  std::string answer;
  std::getline(terminal, answer);
  return answer == "yes" ? Status() : Status::unavailable("the answer was not yes");
}

bool is_input_typed() {
  const pid_t foreground = tcgetpgrp(STDIN_FILENO);
  return isatty(STDIN_FILENO) != 0 && (foreground < 0 || foreground == getpgrp());
}

}  // namespace rkv::cli
