// Finding: one figure of the paper beside the same figure of this run, and the one rule that marks
// all findings.
#ifndef CLI_PAPER_FINDING_H_
#define CLI_PAPER_FINDING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/plot/plot.h"
#include "cli/plot/samples.h"

namespace cli {

// A mean with its standard deviation over several runs, as the paper's tables give them.
struct Estimate {
  double mean = 0;
  double deviation = 0;
  bool assumed = false;  // We chose the deviation, because the paper gives none.

  static Estimate Of(const Samples& samples) { return {MeanOf(samples), DeviationOf(samples)}; }
  // For a figure that the paper gives without a deviation. It gets a tenth.
  static Estimate About(double figure) { return {figure, figure / 10, true}; }
  // For a claim that the paper makes only in words.
  static Estimate Between(double low, double high) {
    return {(low + high) / 2, (high - low) / 2, true};
  }

  Plot::Point At(size_t category) const;
  // Returns "9.4 ± 0.6", or a dash for a mean of 0, which stands for no measurement.
  std::string Text() const;
  std::string WithDecimals(int decimals) const;
};

// These take the two deviations as independent.
Estimate operator-(const Estimate& left, const Estimate& right);
Estimate operator/(const Estimate& left, const Estimate& right);

struct Finding {
  enum class Mark : uint8_t { kSame, kDiffers, kTooNoisy, kIllustration };
  struct Comparison {
    Estimate paper;
    Estimate here;
    std::string unit;
    // The reasons for a figure that is below the paper's, and above it.
    std::string why_less;
    std::string why_more;
  };

  std::string paper;
  std::string here;
  // An illustration has none, because its result follows from the experiment's inputs.
  std::optional<Comparison> comparison = {};

  // Each side has a range: its mean, less and plus its deviation.
  //
  //   kDiffers   The ranges do not meet.
  //   kSame      One mean lies in the other's range. Our deviation is at most the paper's, or a
  //              fifth of the paper's mean.
  //   kTooNoisy  All other cases.
  Mark mark() const;
  // Returns the paper's range in a sentence, or nothing for an illustration.
  std::string Range() const;
  // Returns the reason for a difference, or nothing for another mark.
  std::string Reason() const;
};

const char* NameOf(Finding::Mark mark);

}  // namespace cli

#endif  // CLI_PAPER_FINDING_H_
