#pragma once

#include <string>

namespace rkv::cli {

// The sections COMMANDS and OPTIONS of the man page, as man(7) source. The build inserts them into
// docs/rkv.1.in.
std::string manual_sections();

}  // namespace rkv::cli
