#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/status.h"

namespace rkv::fuzz {

// ---- The kept inputs of a target: tests/fuzz/corpus/TARGET ----
//
// One input a line, in base64, sorted. An input that once broke something has a name behind it, and
// `make fuzz-merge` never drops it. Lines that begin with # are comments.

struct Input {
  std::string bytes;
  std::string name;  // empty: found by a fuzzer, and kept because it covers something
};

// Fails with the file and the line that is not base64, or that repeats another one.
Result<std::vector<Input>> read_corpus(const std::string& path);
Status write_corpus(const std::string& path, std::vector<Input> inputs);

// The first inputs of every target, by its name: encodings as rkv makes them, and text as people
// write it. They follow kv.x, so no file has them.
std::map<std::string, std::vector<std::string>> make_seeds();
// Adds those of the targets load_*.
void add_load_seeds(std::map<std::string, std::vector<std::string>>& seeds);

}  // namespace rkv::fuzz
