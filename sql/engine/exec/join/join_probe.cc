#include "sql/engine/exec/join/join_probe.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"

namespace sql {

absl::StatusOr<ColumnBatch> JoinProbe::Next(size_t room) {
  if (ahead_) return *std::exchange(ahead_, std::nullopt);
  RETURN_IF_ERROR(error_);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (firsts_.empty()) FindKeys();
  by_pair_ = by_pair_ || !(shape_.gives_both() ? JoinByBatch(room) : DecideByBatch(room));
  if (by_pair_) error_ = JoinPairByPair(room);
  return waits_ ? ColumnBatch() : TakeOutput();
}

absl::Status JoinProbe::RunAhead(size_t room) {
  const Evaluation own =
      std::exchange(in_, {.parameters = in_.parameters, .variables = in_.variables});
  ASSIGN_OR_RETURN(ColumnBatch output, Next(room));
  ahead_ = std::move(output);
  in_ = own;
  return absl::OkStatus();
}

void JoinProbe::FindKeys() {
  const bool meets_several = !left_.matched.empty();
  if (!meets_several) {
    own_matched_.resize(size());
    left_.matched = absl::MakeSpan(own_matched_);
  }
  if (table_.empty()) return firsts_.assign(size(), ProbeTable::kAbsent);
  const std::vector<ColumnValuesPtr> keys = shape_.left_keys.Of(left_.batch);
  firsts_ = table_.index()->Find(keys, size());
  const auto drop = [this](absl::Span<const uint8_t> flags) {
    for (size_t row = 0; row < flags.size(); ++row)
      firsts_[row] = flags[row] != 0 ? ProbeTable::kAbsent : firsts_[row];
  };
  if (!shape_.rules.nulls_match) drop(NullsInAny(keys));
  if (meets_several && !shape_.gives_both()) drop(left_.matched);
}

JoinProbe::Pairs JoinProbe::ListPairs(size_t room, Position* at) const {
  Pairs pairs;
  if (table_.empty() || table_.index()->matches_max() == 1) {
    const size_t rows = std::min(room, size() - at->row);
    pairs.left.resize(rows);
    pairs.right.resize(rows);
    size_t count = 0;
    for (uint32_t row = at->row; row < at->row + rows; ++row) {
      pairs.left[count] = row;
      pairs.right[count] = firsts_[row];
      count += firsts_[row] != ProbeTable::kAbsent ? 1 : 0;
    }
    at->row += rows;
    pairs.left.resize(count);
    pairs.right.resize(count);
    return pairs;
  }
  pairs.left.reserve(std::min(room, size()));
  pairs.right.reserve(std::min(room, size()));
  while (at->row < size() && room > 0) {
    const RowNumbers all = CandidatesOf(at->row);
    const RowNumbers some = all.subspan(at->candidate, room);
    for (const uint32_t right : some) pairs.Add(at->row, right);
    room -= std::max<size_t>(some.size(), 1);
    at->candidate += some.size();
    if (at->candidate == all.size()) *at = {.row = at->row + 1};
  }
  return pairs;
}

std::optional<Selection> JoinProbe::Test(const Pairs& pairs) const {
  if (pairs.size() == 0) return Selection();
  ColumnBatch both = ColumnBatch::Of(
      std::vector<ColumnValuesPtr>(shape_.left_width + shape_.right_width), pairs.size());
  for (const size_t slot : shape_.filter->slots()) {
    both.columns[slot] = ShareColumn(
        slot < shape_.left_width
            ? left_.batch.columns[slot]->Gather(pairs.left)
            : table_.index()->rows().columns[slot - shape_.left_width]->Gather(pairs.right));
  }
  if (!shape_.filter->Narrow(in_, &both).ok()) return std::nullopt;
  return std::move(both.selected);
}

bool JoinProbe::JoinByBatch(size_t room) {
  Position end = at_;
  Pairs pairs = ListPairs(room, &end);
  if (shape_.filter) {
    const std::optional<Selection> passed = Test(pairs);
    if (!passed) return false;
    removed_ += pairs.size() - passed->size();
    for (size_t i = 0; i < passed->size(); ++i) {
      pairs.left[i] = pairs.left[(*passed)[i]];
      pairs.right[i] = pairs.right[(*passed)[i]];
    }
    pairs.left.resize(passed->size());
    pairs.right.resize(passed->size());
  }
  if (shape_.keeps_unmatched_right()) {
    for (const uint32_t right : pairs.right) table_.MarkMatched(right);
  }
  const uint32_t first_row = std::exchange(at_, end).row;
  if (!shape_.keeps_unmatched_left()) {
    output_ = std::move(pairs);
    return true;
  }
  for (const uint32_t row : pairs.left) left_.matched[row] = 1;
  size_t next = 0;
  for (uint32_t row = first_row; row <= end.row; ++row) {
    for (; next < pairs.size() && pairs.left[next] == row; ++next)
      output_.Add(row, pairs.right[next]);
    if (row == end.row || !GivesUnmatched(row)) continue;
    output_.Add(row, ColumnValues::kNullRow);
    output_has_nulls_ = true;
  }
  return true;
}

// A semi or anti join needs only the first match of each row. So each round tests a few more
// candidates of the rows that have none yet.
bool JoinProbe::DecideByBatch(size_t room) {
  const uint32_t first_row = at_.row;
  RowFlags matches(std::min(room, size() - first_row));
  Selection open;
  for (uint32_t row = first_row; row < first_row + matches.size(); ++row) {
    const bool has_key = firsts_[row] != ProbeTable::kAbsent;
    if (!shape_.filter) {
      matches[row - first_row] = static_cast<uint8_t>(
          has_key && (!shape_.rules.matches_once || table_.UseOneOf(firsts_[row])));
    } else if (has_key) {
      open.push_back(row);
    }
  }
  uint64_t removed = 0;
  for (size_t tested = 0; !open.empty();) {
    const size_t count = std::max<size_t>(1, std::min(tested, kColumnBatchRows / open.size()));
    Pairs pairs;
    for (const uint32_t row : open) {
      for (const uint32_t right : CandidatesOf(row).subspan(tested, count)) pairs.Add(row, right);
    }
    const std::optional<Selection> passed = Test(pairs);
    if (!passed || runtime::Interrupted()) return false;
    for (size_t pair = 0, next = 0; pair < pairs.size(); ++pair) {
      uint8_t& has_match = matches[pairs.left[pair] - first_row];
      if (next < passed->size() && (*passed)[next] == pair) {
        has_match = 1;
        ++next;
      }
      removed += 1U - has_match;
    }
    tested += count;
    std::erase_if(open, [&](uint32_t row) {
      return matches[row - first_row] != 0 || CandidatesOf(row).size() <= tested;
    });
  }
  removed_ += removed;
  output_.left.resize(matches.size());
  size_t count = 0;
  for (const uint8_t has_match : matches) {
    left_.matched[at_.row] |= has_match;
    output_.left[count] = at_.row;
    count += (shape_.kind == JoinKind::kSemi ? has_match != 0 : GivesUnmatched(at_.row)) ? 1 : 0;
    ++at_.row;
  }
  output_.left.resize(count);
  return true;
}

absl::Status JoinProbe::JoinPairByPair(size_t room) {
  while (at_.row < size() && output_.size() < room) {
    const RowNumbers candidates = CandidatesOf(at_.row);
    if (at_.candidate == candidates.size()) {
      if (GivesUnmatched(at_.row)) {
        output_.Add(at_.row, ColumnValues::kNullRow);
        output_has_nulls_ = true;
      }
      at_ = {.row = at_.row + 1};
      continue;
    }
    const uint32_t right = candidates[at_.candidate];
    ASSIGN_OR_RETURN(const bool matches, TestOne(right));
    if (waits_) break;
    ++at_.candidate;
    removed_ += matches ? 0 : 1;
    if (!matches) continue;
    left_.matched[at_.row] = 1;
    if (shape_.keeps_unmatched_right()) table_.MarkMatched(right);
    if (shape_.kind != JoinKind::kAnti) output_.Add(at_.row, right);
    if (!shape_.gives_both()) at_.candidate = candidates.size();
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> JoinProbe::TestOne(uint32_t right) {
  if (!evaluator_) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (at_.candidate == 0 || both_.empty()) {
      both_.resize(shape_.left_width + shape_.right_width);
      for (size_t slot = 0; slot < shape_.left_width; ++slot)
        both_[slot] = left_.batch.columns[slot]->At(at_.row);
    }
    for (size_t slot = 0; slot < shape_.right_width; ++slot)
      both_[shape_.left_width + slot] = table_.index()->rows().columns[slot]->At(right);
    in_.row = &both_;
    evaluator_.emplace(*shape_.rules.plan.condition, in_, Evaluator::Use::kFilter);
    waits_ = !evaluator_->Run();
    if (waits_) return false;
  }
  absl::StatusOr<bool> holds = evaluator_->TakeIsTrue();
  evaluator_.reset();
  return holds;
}

ColumnBatch JoinProbe::TakeOutput() {
  Pairs pairs = std::exchange(output_, {});
  const bool has_nulls = std::exchange(output_has_nulls_, false);
  if (pairs.size() == 0) return {};
  const std::vector<ColumnValuesPtr>& left = left_.batch.columns;
  std::vector<ColumnValuesPtr> columns;
  columns.reserve(shape_.output_width() + 1);
  // A left column moves no value if the output only selects from it, or has each of its rows once.
  const bool shares_left =
      !shape_.gives_both() ||
      (pairs.size() == size() && std::ranges::equal(pairs.left, left_.batch.selected));
  const auto add_left = [&](const ColumnValuesPtr& column) {
    columns.push_back(shares_left ? column : ShareColumn(column->Gather(pairs.left)));
  };
  for (size_t slot = 0; slot < shape_.left_width; ++slot) add_left(left[slot]);
  for (size_t slot = 0; slot < shape_.output_width() - shape_.left_width; ++slot) {
    if (table_.empty()) {
      columns.push_back(ShareColumn(ColumnValues::OfConstant(Datum(), pairs.size())));
      continue;
    }
    const ColumnValues& column = *table_.index()->rows().columns[slot];
    columns.push_back(
        ShareColumn(has_nulls ? column.GatherOrNull(pairs.right) : column.Gather(pairs.right)));
  }
  if (left_.is_numbered) add_left(left.back());
  if (!shares_left) return ColumnBatch::Of(std::move(columns), pairs.size());
  return {.columns = std::move(columns), .size = size(), .selected = std::move(pairs.left)};
}

}  // namespace sql
