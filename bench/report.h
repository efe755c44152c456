// Report: measures figures against references, side by side, and prints them as one table.
//
// Absolute figures are noisy on a shared machine, so targets use the ratio of two measurements from
// the same run. Each round measures Isochron and the reference back to back, alternating which goes
// first. Both values and their ratio are reported as medians over the rounds.
#ifndef BENCH_REPORT_H_
#define BENCH_REPORT_H_

#include <functional>
#include <string>
#include <vector>

namespace bench {

// Seconds on the monotonic clock.
double Now();

// The seconds that `work` takes.
double Seconds(const std::function<void()>& work);

class Report {
 public:
  enum class Target { kAtMost, kAtLeast, kNone };
  enum class Output { kTable, kNothing };

  explicit Report(Output output = Output::kTable) : output_(output) {}

  struct Comparison {
    std::string figure;
    std::string reference;
    std::string unit;
    // Each callback takes one sample, in `unit`.
    std::function<double()> ours;
    std::function<double()> theirs;
    Target target;
    double ratio;  // The target for ours / theirs.
    int rounds = 15;
  };
  // Measures both sides of the comparison and prints the result as one line.
  void Compare(const Comparison& comparison);

  // Reports the median of `rounds` samples against the absolute target `bound`.
  void Measure(const std::string& figure, const std::string& unit,
               const std::function<double()>& sample, Target target, double bound, int rounds = 15);

  // One line of the report. Pass it to Record() for a figure that the caller has measured.
  struct Line {
    std::string figure;
    std::string unit;
    double value = 0;
    std::string reference = {};  // If empty, the target applies to `value` itself.
    double reference_value = 0;
    double ratio = 0;  // value / reference_value. If 0, Record() computes it.
    Target target = Target::kAtMost;
    double bound = 0;
    bool bound_is_ratio = true;  // If false, `bound` applies to `value` itself.
    bool met = false;            // Filled in by Record().
  };
  void Record(Line line);

  // Returns all recorded lines as JSON.
  std::string ToJson() const;
  // Writes ToJson() to a file. Returns false on failure.
  bool WriteJson(const std::string& path) const;
  bool all_met() const;

 private:
  void Print(const Line& line) const;

  const Output output_;
  std::vector<Line> lines_;
};

}  // namespace bench

#endif  // BENCH_REPORT_H_
