#include <algorithm>
#include <optional>
#include <utility>

#include "formats/dump/dump_format.h"
#include "rkv/bulk/load_form.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

class DumpForm : public LoadForm {
 public:
  DumpForm(const LoadSink& sink, const LoadRules& rules)
      : sink_(sink), reader_(rules.ignore_hash) {}

  void take(std::string_view bytes) override {
    while (!bytes.empty() && goes_on()) {
      const std::size_t end = std::min(bytes.find('\n'), bytes.size());
      if (line_.size() + end > kDumpLineMax) return refuse(line_too_long(kDumpLineMax));
      line_.append(bytes.substr(0, end));
      if (end == bytes.size()) return;
      end_line();
      bytes.remove_prefix(end + 1);
    }
  }

  void finish() override {
    if (!goes_on()) return;
    if (!line_.empty()) end_line();
    if (goes_on()) refuse(reader_.finish());
  }

 private:
  bool goes_on() const { return !is_refused_ && sink_.wanted(); }

  void refuse(const Status& status) {
    if (status.ok()) return;
    is_refused_ = true;
    sink_.fail({}, status);
  }

  void end_line() {
    Result<std::optional<DumpReader::Entry>> entry = reader_.take(line_);
    line_.clear();
    if (!entry.ok()) return refuse(entry.status());
    if (!entry.value()) return;
    auto& [key, value, lease, version] = *entry.value();
    if (lease.id != 0 && sink_.put_leased)
      return sink_.put_leased(reader_, std::move(*entry.value()));
    sink_.put(std::move(key), std::move(value));
  }

  const LoadSink& sink_;
  std::string line_;
  DumpReader reader_;
  bool is_refused_ = false;
};

}  // namespace

std::unique_ptr<LoadForm> load_dump_form(const LoadSink& sink, const LoadRules& rules) {
  return std::make_unique<DumpForm>(sink, rules);
}

}  // namespace rkv::cli
