#include "formats/backup/snapshot_source.h"

#include <cstddef>

#include "formats/etcd_snapshot/format.h"

namespace rkv::backup {

Result<std::string> read_beginning(input::Input& text) {
  std::string beginning(snapshot::kMarkedSize, '\0');
  for (std::size_t size = 0; size < beginning.size();) {
    const Result<std::size_t> count = text.read(&beginning[size], beginning.size() - size);
    if (!count.ok()) return count.status();
    if (count.value() == 0) beginning.resize(size);
    size += count.value();
  }
  return beginning;
}

Result<snapshot::Source> source_of_snapshot(const input::InputFile& file, input::TextInput& text,
                                            std::string_view beginning,
                                            const std::string& spool_folder) {
  if (file.is_regular() && !text.is_packed()) {
    return snapshot::Source::of_descriptor(file.descriptor());
  }
  const auto copy = input::InputFile::spool(beginning, text, spool_folder);
  if (!copy.ok()) return copy.status();
  return snapshot::Source::of_descriptor(copy.value()->descriptor());
}

}  // namespace rkv::backup
