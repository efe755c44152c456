#include "cli/paper/finding.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "absl/strings/str_format.h"

namespace cli {

Plot::Point Estimate::At(size_t category) const {
  return {static_cast<double>(category), mean, std::max(0.0, mean - deviation), mean + deviation};
}

std::string Estimate::Text() const {
  if (mean == 0) return "–";
  const int digits = mean < 1 ? 2 : 1;
  return absl::StrFormat("%.*f ± %.*f", digits, mean, deviation < 0.1 ? 2 : digits, deviation);
}

std::string Estimate::WithDecimals(int decimals) const {
  return absl::StrFormat("%.*f ± %.*f", decimals, mean, decimals, deviation);
}

Estimate operator-(const Estimate& left, const Estimate& right) {
  return {left.mean - right.mean, std::hypot(left.deviation, right.deviation),
          left.assumed || right.assumed};
}

Estimate operator/(const Estimate& left, const Estimate& right) {
  const double ratio = left.mean / right.mean;
  return {ratio, std::hypot(left.deviation, ratio * right.deviation) / std::abs(right.mean),
          left.assumed || right.assumed};
}

Finding::Mark Finding::mark() const {
  if (!comparison) return Mark::kIllustration;
  const Estimate& theirs = comparison->paper;
  const Estimate& ours = comparison->here;
  const double gap = std::abs(ours.mean - theirs.mean);
  if (gap > ours.deviation + theirs.deviation) return Mark::kDiffers;
  const bool near = gap <= std::max(ours.deviation, theirs.deviation);
  const bool steady = ours.deviation <= std::max(theirs.deviation, theirs.mean / 5);
  return near && steady ? Mark::kSame : Mark::kTooNoisy;
}

std::string Finding::Range() const {
  if (!comparison) return "";
  const Estimate& theirs = comparison->paper;
  return absl::StrFormat(
      "%s %.3g to %.3g %s.", theirs.assumed ? "We take the range as" : "The range is",
      theirs.mean - theirs.deviation, theirs.mean + theirs.deviation, comparison->unit);
}

std::string Finding::Reason() const {
  if (!comparison || mark() != Mark::kDiffers) return "";
  return comparison->here.mean < comparison->paper.mean ? comparison->why_less
                                                        : comparison->why_more;
}

const char* NameOf(Finding::Mark mark) {
  constexpr const char* kNames[] = {"same", "differs", "too noisy to say", "illustration"};
  return kNames[static_cast<size_t>(mark)];
}

}  // namespace cli
