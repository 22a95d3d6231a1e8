#include "store/cache/store.h"

namespace rkv::kv {

void Store::get(std::string_view key, GetDone done, CallerProbe caller) {
  const Found found = find(key);
  if (found.is_whole()) return answer(found, done);
  load({{std::string(key)}, 1, false, caller},
       [this, key = std::string(key), done = std::move(done)]() mutable {
         answer(find(key), done);
       });
}

void Store::answer(const Found& found, GetDone& done) {
  if (!found.entry) return done(nullptr);
  Entry entry = std::move(spare_entry_);
  entry.value = found.entry->value;
  entry.version = found.entry->version;
  entry.created = found.entry->created;
  entry.modified = found.entry->modified;
  entry.lease = found.entry->lease;
  done(&entry);
  spare_entry_ = std::move(entry);
}

}  // namespace rkv::kv
