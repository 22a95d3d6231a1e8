#pragma once

#include <string>
#include <string_view>

#include "base/metrics.h"

namespace rkv::http {

constexpr std::string_view kPrometheusType = "text/plain; version=0.0.4; charset=utf-8";

// The name of a metric by Prometheus' conventions: behind the prefix, with its unit last and in
// seconds, and with _total if it counts. "state_bytes_sent" becomes "rkv_state_sent_bytes_total".
std::string prometheus_name(std::string_view prefix, const Metric& metric);

// All metrics and families, in the text format of Prometheus.
std::string prometheus_text(std::string_view prefix, const Metrics& metrics);

}  // namespace rkv::http
