// Plot: lines or bars with their spread, drawn as an SVG image that needs no other file.
#ifndef CLI_PLOT_PLOT_H_
#define CLI_PLOT_PLOT_H_

#include <cstdint>
#include <string>
#include <vector>

namespace cli {

struct Plot {
  enum class Colour : uint8_t { kTeal, kOrange, kBlue, kGrey };

  // No value is negative.
  struct Point {
    double x = 0;
    double y = 0;
    // The ends of a whisker, which is drawn if they differ.
    double low = 0;
    double high = 0;
  };
  struct Series {
    std::string name;
    Colour colour = Colour::kTeal;
    bool dashed = false;
    std::vector<Point> points = {};
  };
  // A labelled vertical line.
  struct Mark {
    double x;
    std::string label;
  };

  std::string title;
  std::string x_label = {};
  std::string y_label = {};
  std::vector<Series> series = {};
  // With categories the plot has bars, and a point's x is the index of its category. Otherwise it
  // has lines. Both axes are linear and start at 0.
  std::vector<std::string> categories = {};
  std::vector<Mark> marks = {};
};

std::string DrawPlot(const Plot& plot);

// Escapes text for SVG and HTML.
std::string EscapeMarkup(const std::string& text);
// Returns about three significant digits, without an exponent.
std::string FormatFigure(double value);

}  // namespace cli

#endif  // CLI_PLOT_PLOT_H_
