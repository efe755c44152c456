#include "cli/scale/growth_chart.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace cli {
namespace {

constexpr int kGrowthBarWidth = 28;

// One character for each node, in groups of three.
std::string DrawLeaders(const std::vector<int>& leaders) {
  constexpr size_t kGroupedMax = 18;
  std::string text;
  for (size_t i = 0; i < leaders.size(); ++i) {
    if (i > 0 && i % 3 == 0 && leaders.size() <= kGroupedMax) text += ' ';
    text += leaders[i] == 0 ? "." : leaders[i] > 9 ? "+" : absl::StrCat(leaders[i]);
  }
  return text;
}

std::string DescribeSplit(const GrowthInterval::Split& split) {
  return absl::StrCat("shard ", split.shard, " from ", split.parent, " at ", split.key, ", for ",
                      split.cause, ": ", split.reason);
}

}  // namespace

std::string Paragraph(const std::string& label, const std::string& text) {
  constexpr size_t kColumns = 80;
  std::string lines;
  std::string line = label;
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    if (line.size() > label.size() && line.size() + 1 + word.size() > kColumns)
      lines += std::exchange(line, std::string(label.size(), ' ')) + "\n";
    absl::StrAppend(&line, line.size() > label.size() ? " " : "", word);
  }
  return lines + line + "\n";
}

std::string GrowthChart::Heading() {
  return absl::StrFormat(" time nodes   CPU %-*s shards led by each node\n", kGrowthBarWidth + 7,
                         "transfers a second");
}

std::string GrowthChart::DrawBar(double rate) const {
  const int64_t length = full_rate_ > 0 ? std::lround(kGrowthBarWidth * rate / full_rate_) : 0;
  std::string bar;
  for (int i = 1; i <= kGrowthBarWidth; ++i)
    bar += i > length ? " " : i == kGrowthBarWidth && length > i ? ">" : "█";
  return bar;
}

std::string GrowthChart::Draw(const GrowthInterval& interval) {
  // A full bar is more than a growth in proportion to the nodes, because the first rate is that of
  // one leader.
  constexpr double kHeadroom = 1.5;
  const size_t nodes = interval.leaders.size();
  if (full_rate_ == 0)
    full_rate_ = kHeadroom * interval.rate * nodes_at_end_ / static_cast<double>(nodes);
  std::string text =
      absl::StrFormat("%3.0f s %5d %3.0f %% %6.0f %s %s\n", interval.end, nodes, 100 * interval.cpu,
                      interval.rate, DrawBar(interval.rate), DrawLeaders(interval.leaders));
  if (interval.silent > 0)
    absl::StrAppend(&text, "      shards without an answer from a leader: ", interval.silent, "\n");
  for (const GrowthInterval::Split& split : interval.splits)
    text += Paragraph("      split: ", DescribeSplit(split));
  std::string words = interval.not_split;
  std::erase_if(words, absl::ascii_isdigit);
  if (!words.empty() && std::exchange(not_split_, words) != words)
    text += Paragraph("      no split: ", interval.not_split);
  return text;
}

}  // namespace cli
