// Plots commit latency: a stacked bar of its components for each epsilon, and a line for the
// predicted value.
#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/clock/commit_wait_measure.h"
#include "cli/terminal/chart.h"

namespace cli {
namespace {

constexpr double kWidth = 900;
constexpr double kHeight = 520;
constexpr double kLeft = 80;
constexpr double kRight = 30;
constexpr double kTopMargin = 70;
constexpr double kBottomMargin = 90;

constexpr char kReplication[] = "#4878a8";
constexpr char kExposed[] = "#e08a3c";
constexpr char kRest[] = "#b8bfc6";
constexpr char kModel[] = "#222222";

std::string Text(double x, double y, const char* anchor, int size, const std::string& text) {
  return absl::StrFormat(
      "<text x=\"%.1f\" y=\"%.1f\" text-anchor=\"%s\" font-size=\"%d\">%s</text>\n", x, y, anchor,
      size, text);
}

std::string Box(double x, double y, double width, double height, const char* colour) {
  return absl::StrFormat(
      "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" fill=\"%s\"/>\n", x, y, width,
      std::max(0.0, height), colour);
}

class Plot {
 public:
  explicit Plot(const std::vector<CommitWaitLine>& lines) : lines_(lines) {
    for (const CommitWaitLine& line : lines) top_ = std::max({top_, line.total, line.model});
    tick_ = RoundUpForAxis(top_ / 5);
    top_ = std::ceil(top_ / tick_) * tick_;
  }

  std::string Draw() const {
    return absl::StrCat(
        absl::StrFormat("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %.0f %.0f\" "
                        "font-family=\"Helvetica, Arial, sans-serif\" fill=\"#222222\">\n",
                        kWidth, kHeight),
        Box(0, 0, kWidth, kHeight, "#ffffff"),
        Text(kLeft, 30, "start", 20, "What a commit costs as clocks grow uncertain"), Legend(),
        Axis(), Bars(), Model(), "</svg>\n");
  }

 private:
  double Step() const { return (kWidth - kLeft - kRight) / static_cast<double>(lines_.size()); }
  double Middle(size_t i) const { return kLeft + (static_cast<double>(i) + 0.5) * Step(); }
  double Y(double ms) const {
    return kHeight - kBottomMargin - ms / top_ * (kHeight - kTopMargin - kBottomMargin);
  }

  static std::string Legend() {
    std::string text;
    double x = kLeft;
    for (const auto& [colour, name] :
         {std::pair(kReplication, "replication (hides commit wait)"),
          std::pair(kExposed, "exposed commit wait"), std::pair(kRest, "overhead")}) {
      absl::StrAppend(&text, Box(x, 43, 12, 12, colour), Text(x + 18, 54, "start", 14, name));
      x += 42 + 7.2 * static_cast<double>(std::string(name).size());
    }
    return absl::StrCat(text,
                        absl::StrFormat("<path d=\"M%.1f 49h22\" stroke=\"%s\" stroke-width=\"2\" "
                                        "stroke-dasharray=\"5 3\"/>\n",
                                        x, kModel),
                        Text(x + 28, 54, "start", 14, "predicted from epsilon 0"));
  }

  std::string Axis() const {
    std::string text;
    for (double ms = 0; ms < top_ + tick_ / 2; ms += tick_) {
      absl::StrAppend(&text,
                      absl::StrFormat("<path d=\"M%.1f %.1fH%.1f\" stroke=\"#e2e5e8\"/>\n", kLeft,
                                      Y(ms), kWidth - kRight),
                      Text(kLeft - 8, Y(ms) + 5, "end", 14, absl::StrFormat("%g", ms)));
    }
    const double middle = (kTopMargin + kHeight - kBottomMargin) / 2;
    absl::StrAppend(&text,
                    absl::StrFormat("<g transform=\"rotate(-90 24 %.1f)\">%s</g>\n", middle,
                                    Text(24, middle, "middle", 15, "median of a commit, ms")),
                    Text((kLeft + kWidth - kRight) / 2, kHeight - 30, "middle", 15,
                         "epsilon: half the width of each clock's interval, ms"));
    return text;
  }

  std::string Bars() const {
    std::string text;
    const double width = std::min(70.0, Step() * 0.6);
    for (size_t i = 0; i < lines_.size(); ++i) {
      const CommitWaitLine& line = lines_[i];
      const double x = Middle(i) - width / 2;
      const double waited = line.replication + line.exposed;
      absl::StrAppend(
          &text, Box(x, Y(line.replication), width, Y(0) - Y(line.replication), kReplication),
          Box(x, Y(waited), width, Y(line.replication) - Y(waited), kExposed),
          Box(x, Y(line.total), width, Y(waited) - Y(line.total), kRest),
          Text(Middle(i), Y(line.total) - 8, "middle", 14, absl::StrFormat("%.1f", line.total)),
          Text(Middle(i), kHeight - kBottomMargin + 22, "middle", 14,
               absl::StrFormat("%g", line.epsilon)));
    }
    return text;
  }

  std::string Model() const {
    std::string points;
    for (size_t i = 0; i < lines_.size(); ++i) {
      absl::StrAppend(&points, absl::StrFormat("%.1f,%.1f ", Middle(i), Y(lines_[i].model)));
    }
    return absl::StrFormat(
        "<polyline points=\"%s\" fill=\"none\" stroke=\"%s\" stroke-width=\"2\" "
        "stroke-dasharray=\"5 3\"/>\n",
        points, kModel);
  }

  const std::vector<CommitWaitLine>& lines_;
  double top_ = 0;
  double tick_ = 1;
};

}  // namespace

std::string DrawCommitWait(const std::vector<CommitWaitLine>& lines) { return Plot(lines).Draw(); }

}  // namespace cli
