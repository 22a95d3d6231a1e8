#include "os/http/prometheus_text.h"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>

#include "base/check.h"

namespace rkv::http {
namespace {

// Whether the name has this word. It loses it.
bool take_word(std::string& name, const std::string& word) {
  const std::size_t at = (name + "_").find("_" + word + "_");
  if (at != std::string::npos) name.erase(at, word.size() + 1);
  return at != std::string::npos;
}

void append_head(std::string& text, std::string_view name, Metric::Kind kind,
                 std::string_view help) {
  const char* const other = kind == Metric::Kind::kGauge ? "gauge" : "histogram";
  fmt::format_to(std::back_inserter(text), "# HELP {0} {1}\n# TYPE {0} {2}\n", name, help,
                 kind == Metric::Kind::kCounter ? "counter" : other);
}

void append_metric(std::string& text, std::string_view prefix, const Metric& metric) {
  const std::string name = prometheus_name(prefix, metric);
  if (!metric.name.ends_with("_ms")) {
    append_head(text, name, metric.kind, metric.help);
    fmt::format_to(std::back_inserter(text), "{} {}\n", name, metric.read());
    return;
  }
  constexpr std::string_view kMilli = "milli";
  const std::string_view help = metric.help;
  append_head(text, name, metric.kind, help.substr(help.starts_with(kMilli) ? kMilli.size() : 0));
  fmt::format_to(std::back_inserter(text), "{} {}\n", name,
                 static_cast<double>(metric.read()) / 1e3);
}

void append_series(std::string& text, const MetricFamily& family,
                   std::initializer_list<std::string_view> values, double number) {
  RKV_CHECK(values.size() == family.labels.size(), "each label has a value");
  text += family.name;
  std::size_t index = 0;
  for (const std::string_view value : values) {
    text += index == 0 ? '{' : ',';
    text += family.labels[index++] + "=\"";
    for (const char c : value) {
      if (c == '\\' || c == '"' || c == '\n') text += '\\';
      text += c == '\n' ? 'n' : c;
    }
    text += '"';
  }
  fmt::format_to(std::back_inserter(text), "{} {}\n", index == 0 ? "" : "}", number);
}

void append_histogram(std::string& text, const std::string& name, const LatencyCounts& latency) {
  const auto out = std::back_inserter(text);
  std::uint64_t below = 0;
  for (std::size_t i = 0; i + 1 < LatencyCounts::kBuckets; ++i) {
    below += latency.counts[i];
    const double bound_s = static_cast<double>(LatencyCounts::bound_of(i).ns) / 1e9;
    fmt::format_to(out, "{}_bucket{{le=\"{}\"}} {}\n", name, bound_s, below);
  }
  fmt::format_to(out, "{0}_bucket{{le=\"+Inf\"}} {1}\n{0}_sum {2}\n{0}_count {1}\n", name,
                 below + latency.counts.back(), latency.sum_s);
}

}  // namespace

std::string prometheus_name(std::string_view prefix, const Metric& metric) {
  std::string name = std::string(prefix) + metric.name;
  if (take_word(name, "bytes")) name += "_bytes";
  if (take_word(name, "seconds") || take_word(name, "ms")) name += "_seconds";
  return metric.kind == Metric::Kind::kCounter ? name + "_total" : name;
}

std::string prometheus_text(std::string_view prefix, const Metrics& metrics) {
  std::string text;
  for (const Metric& metric : metrics.all()) append_metric(text, prefix, metric);
  for (const MetricFamily& family : metrics.families()) {
    append_head(text, family.name, family.kind, family.help);
    if (family.kind == Metric::Kind::kHistogram) {
      append_histogram(text, family.name, family.histogram());
    } else {
      family.read([&](std::initializer_list<std::string_view> values, double number) {
        append_series(text, family, values, number);
      });
    }
  }
  return text;
}

}  // namespace rkv::http
