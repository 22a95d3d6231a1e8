#include "rkv/trace/trace_plot.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/counted.h"

namespace rkv::cli {
namespace {

// The colours are told apart with any kind of colour vision.
constexpr std::string_view kDiagramStyle = R"(<style>
text { font: 12px monospace; white-space: pre; fill: currentColor }
.head { font-weight: bold; text-anchor: middle }
.name { text-anchor: middle; stroke: white; stroke-width: 3px; paint-order: stroke }
.time { text-anchor: end; color: #555 }
.about { color: #222 }
.step path { stroke: currentColor; fill: currentColor }
.step .lost { stroke-dasharray: 4 3 }
.cross { stroke: #c24e00; stroke-width: 2px }
.step rect { stroke: currentColor; fill: white }
</style>
)";

const char* colour_of(const TraceStep& step) {
  if (step.category == TraceStep::Category::kFailure) return "#c24e00";
  if (step.category == TraceStep::Category::kIdle) return "#767676";
  if (step.category != TraceStep::Category::kOrdinary) return "#a1447b";
  const bool is_of_disk =
      step.kind == TraceStep::Kind::kWrite || step.kind == TraceStep::Kind::kSync;
  if (is_of_disk) return "#007a59";
  return step.peer == ReplicaId() ? "#222" : "#0072b2";
}

// XML does not allow every character, so bytes beyond printable ASCII become \xNN.
std::string in_xml(std::string_view text) {
  std::string escaped;
  for (const char each : text) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte < ' ' || byte > '~') {
      escaped += fmt::format("\\x{:02x}", byte);
    } else if (std::string_view("<>&\"'").contains(each)) {
      escaped += fmt::format("&#{};", byte);
    } else {
      escaped += each;
    }
  }
  return escaped;
}

// Rows of the picture, without `end`.
struct Rows {
  int begin = 0;
  int end = 0;
};

// The rows in which an absent replica is dead or hangs. The collector notices that late, and may
// miss a replica that its peers reach. So this is the longest time without a step of the replica.
Rows silent_rows(ReplicaId replica, const Absence& absence, const TraceReport& report) {
  constexpr Duration kAges = seconds(1'000'000'000);
  const auto& lines = report.lines;
  const Duration from = absence.from ? *absence.from - report.zero : Duration() - kAges;
  const Duration to = absence.to ? *absence.to - report.zero : kAges;
  const auto row_after = [&lines](Duration time) {
    return static_cast<int>(std::ranges::upper_bound(lines, time, {}, &OrderedStep::time) -
                            lines.begin());
  };
  Rows longest;
  Duration longest_time;
  int begin = row_after(from);
  Duration since = from;
  const auto end_silence = [&](int row, Duration time) {
    if (time - since >= longest_time) {
      longest = {begin, row};
      longest_time = time - since;
    }
    begin = row + 1;
    since = time;
  };
  const int end = row_after(to);
  for (int row = begin; row < end; ++row) {
    const OrderedStep& step = lines[static_cast<std::size_t>(row)];
    if (ends_of(step, step.replica).from != replica) continue;
    if (!absence.from && !absence.to) return {};  // only rkv does not reach it
    end_silence(row, step.time);
  }
  end_silence(end, to);
  return longest;
}

class SequenceDiagram {
 public:
  // Draws the first `rows` lines. A replica that has joined during the trace gets a column too.
  SequenceDiagram(const TraceReport& report, int rows) : rows_(rows) {
    const auto steps = std::span(report.lines).first(static_cast<std::size_t>(rows));
    columns_.emplace(ReplicaId(), 0);
    for (const TracedReplica& each : report.replicas) {
      columns_.emplace(each.id, 0);
      for (const Absence& it : each.absences) add_gap(each.id, it, report);
    }
    for (const OrderedStep& each : steps) columns_.emplace(each.peer, 0);
    int x = kFirstColumn;
    for (auto& [id, column] : columns_) column = std::exchange(x, x + kColumnWidth);
    about_x_ = width_ = x - kColumnWidth / 2;
    draw_text(kTimeColumn, y_, "time", "ms");
    for (const auto& [id, column] : columns_) draw_column(id, column);
    for (int row = 0; const OrderedStep& each : steps) draw_step(each, row++);
    y_ += kRowHeight / 2;
    if (!gaps_.empty())
      add_line("a cross ends the line of a replica that is dead or hangs; dashed arrows miss it");
  }

  void add_line(std::string_view line) {
    y_ += kRowHeight;
    draw_about(kMargin, line);
  }

  std::string svg(std::string_view title) const {
    return fmt::format(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{0}\" height=\"{1}\" viewBox=\"0 0 {0} "
        "{1}\">\n"
        "<title>{2}</title>\n{3}<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n{4}</svg>\n",
        width_ + kMargin, y_ + kRowHeight, in_xml(title), kDiagramStyle, body_);
  }

 private:
  // In the units of the image.
  static constexpr int kMargin = 16;
  static constexpr int kTimeColumn = 84;  // its right edge
  static constexpr int kFirstColumn = 130;
  static constexpr int kColumnWidth = 110;
  static constexpr int kRowHeight = 26;
  static constexpr int kTextDrop = 4;  // from the middle of a text to its baseline

  static int width_of_text(std::string_view text) { return static_cast<int>(text.size()) * 22 / 3; }

  void draw_text(int x, int y, std::string_view style, std::string_view text) {
    body_ += fmt::format("<text x=\"{}\" y=\"{}\" class=\"{}\">{}</text>\n", x, y + kTextDrop,
                         style, in_xml(text));
  }

  void draw_about(int x, std::string_view text) {
    draw_text(x, y_, "about", text);
    width_ = std::max(width_, x + width_of_text(text));
  }

  void add_gap(ReplicaId id, const Absence& absence, const TraceReport& report) {
    Rows gap = silent_rows(id, absence, report);
    gap.end = std::min(gap.end, rows_);
    if (gap.begin < gap.end) gaps_[id].push_back(gap);
  }

  bool is_in_gap(ReplicaId id, int row) const {
    const auto found = gaps_.find(id);
    return found != gaps_.end() && std::ranges::any_of(found->second, [row](const Rows& gap) {
             return gap.begin <= row && row < gap.end;
           });
  }

  static int top_of(int row) { return kRowHeight * 3 / 2 + row * kRowHeight + kTextDrop; }

  void draw_column(ReplicaId id, int x) {
    draw_text(x, y_, "head", id == ReplicaId() ? "client" : fmt::format("replica {}", id.value));
    const auto draw_line = [&](int begin, int end) {
      if (begin >= end) return;
      body_ += fmt::format("<path class=\"life\" d=\"M{} {}V{}\" stroke=\"#bbb\"/>\n", x,
                           top_of(begin), top_of(end));
    };
    int begin = 0;
    if (const auto found = gaps_.find(id); found != gaps_.end()) {
      for (const Rows& gap : found->second) {
        draw_line(std::exchange(begin, gap.end), gap.begin);
        body_ += fmt::format("<path class=\"cross\" d=\"M{} {}l10 10m0 -10l-10 10\"/>\n", x - 5,
                             top_of(gap.begin) - 5);
      }
    }
    draw_line(begin, rows_);
  }

  // The name stands beside the sender. A lost message has no head, and ends before its column.
  void draw_arrow(int from, int to, std::string_view name, bool is_lost) {
    const int direction = from < to ? 1 : -1;
    if (is_lost) {
      body_ += fmt::format("<path class=\"lost\" d=\"M{} {}H{}\"/>\n", from, y_ + kTextDrop,
                           to - direction * kColumnWidth / 5);
    } else {
      body_ += fmt::format("<path d=\"M{} {}H{}m0 0l{} -3v6z\"/>\n", from, y_ + kTextDrop,
                           to - direction, -8 * direction);
    }
    draw_text(from + direction * kColumnWidth / 2, y_ - kTextDrop - 1, "name", name);
  }

  void draw_box(int x, std::string_view name) {
    constexpr int kBoxHeight = 18;
    const int width = width_of_text(name) + kMargin;
    body_ += fmt::format("<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{}\" rx=\"4\"/>\n",
                         x - width / 2, y_ - kBoxHeight / 2, width, kBoxHeight);
    draw_text(x, y_, "name", name);
  }

  void draw_step(const OrderedStep& step, int row) {
    y_ += kRowHeight;
    body_ += fmt::format("<g class=\"step\" color=\"{}\">\n", colour_of(step));
    draw_text(kTimeColumn, y_, "time", time_of_line(step));
    const auto [from, to] = ends_of(step, step.replica);
    if (from == to) {
      draw_box(columns_.at(from), step.name);
    } else {
      draw_arrow(columns_.at(from), columns_.at(to), step.name, is_in_gap(to, row));
    }
    draw_about(about_x_, step.text);
    body_ += "</g>\n";
  }

  const int rows_;
  std::map<ReplicaId, int> columns_;
  std::map<ReplicaId, std::vector<Rows>> gaps_;  // in the line of a replica, from the top down
  int about_x_ = 0;                              // where the text of a step begins
  int width_ = 0;
  int y_ = kRowHeight;  // the middle of the last row
  std::string body_;
};

}  // namespace

std::string trace_plot(const TraceReport& report) {
  const std::size_t drawn = std::min(report.lines.size(), kPlottedStepsMax);
  SequenceDiagram diagram(report, static_cast<int>(drawn));
  if (const std::size_t rest = report.lines.size() - drawn; rest > 0) {
    diagram.add_line("not drawn: " + counted(rest, "later step"));
  }
  for (const std::string& line : footer_of(report)) diagram.add_line(line);
  return diagram.svg("rkv trace, replication " + report.replication);
}

}  // namespace rkv::cli
