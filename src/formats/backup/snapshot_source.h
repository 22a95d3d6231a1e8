#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "formats/etcd_snapshot/bolt_file.h"
#include "formats/input/input_file.h"
#include "formats/input/text_input.h"

namespace rkv::backup {

// The way to a snapshot of etcd that may be packed, or a pipe. These functions block.

// Reads the bytes that snapshot::is_snapshot() looks at. A short input gives fewer.
Result<std::string> read_beginning(input::Input& text);

// The whole snapshot in `file`, whose `text` has given its `beginning`. One that is packed or a
// pipe is copied to an unnamed, private file; kUnavailable if `spool_folder` does not take that.
Result<snapshot::Source> source_of_snapshot(const input::InputFile& file, input::TextInput& text,
                                            std::string_view beginning,
                                            const std::string& spool_folder);

}  // namespace rkv::backup
