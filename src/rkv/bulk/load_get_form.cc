#include <optional>
#include <utility>

#include "rkv/bulk/load_form.h"
#include "rkv/bulk/load_text_form.h"

namespace rkv::cli {
namespace {

class GetForm : public TextForm {
 public:
  explicit GetForm(const LoadSink& sink) : TextForm(sink) {}

 private:
  bool take_line(std::string_view whole) override {
    const std::optional<std::string_view> line = without_return(whole);
    if (line && !line->empty()) take_entry(*line);
    return false;
  }

  void take_end(bool) override {}

  void take_entry(std::string_view line) {
    const std::size_t tab = line.find('\t');
    if (tab == line.npos) {
      return refuse("no tab and no value; get prints them for a range, without --keys-only");
    }
    std::optional<std::string> key = without_get_escapes(line.substr(0, tab));
    std::optional<std::string> value = without_get_escapes(line.substr(tab + 1));
    if (!key || !value || line.rfind('\t') != tab) {
      return refuse(
          "get prints no second tab, and a backslash only as \\\\ or \\xNN; --format tsv stores "
          "lines as they are");
    }
    check_encoding(line.substr(0, tab), line.substr(tab + 1));
    put(*std::move(key), *std::move(value));
  }
};

}  // namespace

std::unique_ptr<LoadForm> load_get_form(const LoadSink& sink) {
  return std::make_unique<GetForm>(sink);
}

}  // namespace rkv::cli
