#include "workload/keys/answers/true_versions.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_split.h"

namespace workload {

using runtime::Timestamp;

namespace {

// Whether a row with the value `truth` agrees with the answer, which has `told` for it.
bool Agrees(const Answer& answer, const std::string* told,
            const std::optional<std::string>& truth) {
  if (!truth || (answer.filtered && !PassesFilter(*truth))) return told == nullptr;
  if (told == nullptr) return false;
  if (answer.only_existence || *told == *truth) return true;
  const std::vector<absl::string_view> ours = absl::StrSplit(*told, '/');
  const std::vector<absl::string_view> theirs = absl::StrSplit(*truth, '/');
  if (answer.columns == txn::kAllColumns || ours.size() != theirs.size()) return false;
  for (size_t i = 0; i < ours.size(); ++i) {
    if ((answer.columns & MaskOf(static_cast<int>(i))) != 0 && ours[i] != theirs[i]) return false;
  }
  return true;
}

}  // namespace

bool PassesFilter(absl::string_view value) {
  const absl::string_view first = value.substr(0, value.find('/'));
  return first.empty() || first.back() % 3 != 1;
}

void TrueVersions::Add(Writer writer, Timestamp committed, const Writes& writes) {
  for (const auto& [key, value] : writes) {
    Versions& versions = rows_[key];
    if (versions.empty()) versions.push_back({Timestamp::Min(), std::nullopt, kNobody});
    versions.push_back({committed, value, writer});
  }
}

Periods TrueVersions::WhenIs(const Versions& versions, const std::string* value,
                             const Answer& answer, Writer reader, const Periods& periods) {
  const auto is_own = [reader](const Version& one) {
    return reader != kNobody && one.writer == reader;
  };
  Periods kept;
  for (const Period& period : periods) {
    auto at = std::prev(std::ranges::upper_bound(versions, period.from, {}, &Version::timestamp));
    if (is_own(*at)) --at;
    while (at != versions.end() && at->timestamp < period.until) {
      auto next = std::next(at);
      if (next != versions.end() && is_own(*next)) ++next;
      const bool same = Agrees(answer, value, at->value);
      const Timestamp end = next == versions.end() ? Timestamp::Max() : next->timestamp;
      const Period both{std::max(period.from, at->timestamp), std::min(period.until, end)};
      if (same && both.from < both.until) kept.push_back(both);
      at = next;
    }
  }
  return kept;
}

std::optional<storage::Key> TrueVersions::Narrow(const Answer& answer, Writer reader,
                                                 Periods* periods) const {
  auto row = answer.rows.begin();
  for (auto known = rows_.lower_bound(answer.range.start);
       known != rows_.end() && answer.range.Contains(known->first); ++known) {
    const auto& [key, versions] = *known;
    if (std::ranges::binary_search(answer.own, key)) continue;
    if (row != answer.rows.end() && row->key < key) break;
    const bool found = row != answer.rows.end() && row->key == key;
    const std::string* const value = found ? &(row++)->value : nullptr;
    *periods = WhenIs(versions, value, answer, reader, *periods);
    if (periods->empty()) return key;
  }
  if (row == answer.rows.end()) return std::nullopt;
  periods->clear();  // No commit has written this row.
  return row->key;
}

std::vector<storage::KeyVersion> TrueVersions::Between(const storage::KeyRange& range,
                                                       Timestamp after, Timestamp through) const {
  std::vector<storage::KeyVersion> found;
  for (auto known = rows_.lower_bound(range.start);
       known != rows_.end() && range.Contains(known->first); ++known) {
    const auto& [key, versions] = *known;
    auto at = std::prev(std::ranges::upper_bound(versions, through, {}, &Version::timestamp));
    for (; at->timestamp > after; --at) {
      found.push_back({key, at->timestamp, at->value, std::prev(at)->value});
    }
  }
  return found;
}

}  // namespace workload
