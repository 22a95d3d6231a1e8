#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/status.h"
#include "rkv/bulk/load_form.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {

// Loads each regular file under the directory, with its path from there as the key, in bytewise
// order of the keys. Symbolic links to regular files count as files; links to directories are not
// followed. A volume of Kubernetes, which has a link "..data", is loaded as a pod sees it. Returns
// the number of entries that were ignored because they are neither files nor directories.
std::uint64_t load_directory(const std::string& directory, const LoadRules& rules,
                             const LoadSink& sink);

// Loads an input of any form that load_choice.h has, read through a input::TextInput. Makes a note
// if the input has no keys and does not say so itself. Does not call `sink.reached`.
void load_input(Input& input, const LoadRules& rules, const LoadSink& sink);

// The same for a file, with calls of `sink.reached`.
void load_file(InputFile& file, const LoadRules& rules, const LoadSink& sink);

// Reads a file to its end, and fails if load_file() would refuse any part of it. `reached`: as in
// LoadSink.
Status check_file(InputFile& file, const LoadRules& rules,
                  const std::function<void(std::uint64_t, std::uint64_t)>& reached);

}  // namespace rkv::cli
