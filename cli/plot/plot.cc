#include "cli/plot/plot.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "cli/terminal/chart.h"

namespace cli {
namespace {

// A linear axis from 0 to a whole number of round steps.
struct PlotAxis {
  explicit PlotAxis(double most = 0)
      : step(RoundUpForAxis(most / 7)),
        steps(std::max(1, static_cast<int>(std::ceil(most / step - 1e-6)))) {}
  double Share(double value) const { return value / (step * steps); }

  double step;
  int steps;
};

class PlotDrawing {
 public:
  explicit PlotDrawing(const Plot& plot) : plot_(plot) {
    double right = 0;
    double top = 0;
    for (const Plot::Series& series : plot.series) {
      for (const Plot::Point& point : series.points) {
        right = std::max(right, point.x);
        top = std::max({top, point.y, point.high});
      }
    }
    x_ = PlotAxis(right);
    y_ = PlotAxis(top);
  }

  std::string Draw() {
    absl::StrAppendFormat(&svg_,
                          "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %g %g' role='img' "
                          "font-family='Helvetica, Arial, sans-serif' font-size='13' "
                          "fill='#19232c'>\n<title>%s</title>\n"
                          "<rect width='100%%' height='100%%' fill='#fff'/>\n",
                          kWidth, kHeight, EscapeMarkup(plot_.title));
    Text(kMargin, 22, "start", plot_.title, " font-size='15' font-weight='bold'");
    Legend();
    Axes();
    for (const Plot::Mark& mark : plot_.marks) {
      Stroke(absl::StrFormat("M%.1f %gV%g", X(mark.x), kTop - 16, kBottom), kInk, 1, true);
      Text(X(mark.x) + 5, kTop - 6, "start", mark.label, " font-size='12'");
    }
    for (size_t i = 0; i < plot_.series.size(); ++i) bars() ? Bars(i) : Line(plot_.series[i]);
    return svg_ + "</svg>\n";
  }

 private:
  static constexpr double kWidth = 560;
  static constexpr double kHeight = 350;
  static constexpr double kMargin = 12;
  // The edges of the area with the data.
  static constexpr double kLeft = 64;
  static constexpr double kRight = 540;
  static constexpr double kTop = 76;
  static constexpr double kBottom = 300;
  static constexpr size_t kDotsMax = 16;  // A line with more points has no dots.
  static constexpr char kInk[] = "#5f6d7a";

  static const char* ColourOf(const Plot::Series& series) {
    constexpr const char* kColours[] = {"#0b8f80", "#e07b28", "#3f6bd6", "#a3adb7"};
    return kColours[static_cast<size_t>(series.colour)];
  }
  bool bars() const { return !plot_.categories.empty(); }
  double Slot() const { return (kRight - kLeft) / static_cast<double>(plot_.categories.size()); }
  double X(double x) const {
    return kLeft + (bars() ? (x + 0.5) * Slot() : x_.Share(x) * (kRight - kLeft));
  }
  double Y(double y) const { return kBottom - y_.Share(y) * (kBottom - kTop); }

  void Text(double x, double y, const char* anchor, const std::string& text,
            const char* attributes = "") {
    absl::StrAppendFormat(&svg_, "<text x='%.1f' y='%.1f' text-anchor='%s'%s>%s</text>\n", x, y,
                          anchor, attributes, EscapeMarkup(text));
  }

  void Stroke(const std::string& path, const char* colour, double width, bool dashed = false) {
    absl::StrAppendFormat(
        &svg_,
        "<path d='%s' fill='none' stroke='%s' stroke-width='%g' stroke-linejoin='round'%s/>\n",
        path, colour, width, dashed ? " stroke-dasharray='6 4'" : "");
  }

  void Legend() {
    constexpr double kLetterWidth = 6.3;
    double x = kMargin;
    for (const Plot::Series& series : plot_.series) {
      Stroke(absl::StrFormat("M%.1f 41h16", x), ColourOf(series), bars() ? 10 : 3, series.dashed);
      Text(x + 21, 45, "start", series.name);
      x += 38 + kLetterWidth * static_cast<double>(series.name.size());
    }
  }

  void Axes() {
    for (int i = 0; i <= y_.steps; ++i) {
      const double y = Y(i * y_.step);
      Stroke(absl::StrFormat("M%g %.1fH%g", kLeft, y, kRight), i == 0 ? kInk : "#e6eaed", 1);
      Text(kLeft - 7, y + 4, "end", absl::StrFormat("%g", i * y_.step));
    }
    for (int i = 0; i <= x_.steps && !bars(); ++i)
      Text(X(i * x_.step), kBottom + 18, "middle", absl::StrFormat("%g", i * x_.step));
    for (size_t i = 0; i < plot_.categories.size(); ++i)
      Text(X(static_cast<double>(i)), kBottom + 18, "middle", plot_.categories[i]);
    Text((kLeft + kRight) / 2, kHeight - 10, "middle", plot_.x_label);
    Text(-(kTop + kBottom) / 2, 18, "middle", plot_.y_label, " transform='rotate(-90)'");
  }

  void Whisker(double x, const Plot::Point& point, const char* colour) {
    if (point.low == point.high) return;
    Stroke(absl::StrFormat("M%.1f %.1fh8h-4V%.1fh-4h8", x - 4, Y(point.low), Y(point.high)), colour,
           1);
  }

  void Line(const Plot::Series& series) {
    std::string path;
    for (const Plot::Point& point : series.points) {
      absl::StrAppendFormat(&path, "%s%.1f %.1f", path.empty() ? "M" : "L", X(point.x), Y(point.y));
      Whisker(X(point.x), point, ColourOf(series));
      if (series.dashed || series.points.size() > kDotsMax) continue;
      absl::StrAppendFormat(&svg_, "<circle cx='%.1f' cy='%.1f' r='3' fill='%s'/>\n", X(point.x),
                            Y(point.y), ColourOf(series));
    }
    Stroke(path, ColourOf(series), 2, series.dashed);
  }

  void Bars(size_t index) {
    const Plot::Series& series = plot_.series[index];
    const auto count = static_cast<double>(plot_.series.size());
    const double width = std::min(44.0, 0.88 * Slot() / count);
    for (const Plot::Point& point : series.points) {
      const double x = X(point.x) + (static_cast<double>(index) + 0.5 - count / 2) * width;
      Stroke(absl::StrFormat("M%.1f %gV%.1f", x, kBottom, Y(point.y)), ColourOf(series), width - 2);
      Whisker(x, point, "#19232c");
      Text(x, Y(std::max(point.y, point.high)) - 5, "middle", FormatFigure(point.y),
           " font-size='11'");
    }
  }

  const Plot& plot_;
  PlotAxis x_;
  PlotAxis y_;
  std::string svg_;
};

}  // namespace

std::string DrawPlot(const Plot& plot) { return PlotDrawing(plot).Draw(); }

std::string EscapeMarkup(const std::string& text) {
  return absl::StrReplaceAll(text, {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
}

std::string FormatFigure(double value) {
  if (value == 0 || value >= 100) return absl::StrFormat("%.0f", value);
  return absl::StrFormat("%.*f", value < 1 ? 2 : 1, value);
}

}  // namespace cli
