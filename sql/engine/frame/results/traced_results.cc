#include "sql/engine/frame/results/traced_results.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/tasks/done.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/value_coding.h"
#include "storage/coding.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kUnhashedBytesMax = 16 << 10;
// The results of most statements fit in this, and are never hashed.
constexpr size_t kShrunkBytesMax = 256;

}  // namespace

void Digest::Add(char tag, absl::string_view bytes) {
  state_.push_back(tag);
  storage::AppendBytes(bytes, &state_);
  HashBeyond(kUnhashedBytesMax);
}

void Digest::Add(const std::vector<OutputColumn>& columns) {
  if (state_.capacity() < kShrunkBytesMax) state_.reserve(kShrunkBytesMax);  // Rows will follow.
  state_.push_back('C');
  storage::AppendVarint(columns.size(), &state_);
  for (const OutputColumn& column : columns) {
    storage::AppendBytes(column.name, &state_);
    const auto modifier = static_cast<uint32_t>(column.type.modifier);
    storage::AppendFixed64(uint64_t{OidOf(column.type)} << 32 | modifier, &state_);
  }
  HashBeyond(kUnhashedBytesMax);
}

void Digest::Add(const Row& row, size_t rows_after) {
  const size_t before = state_.size();
  state_.push_back('R');
  storage::AppendVarint(row.size(), &state_);
  for (const Datum& value : row) AppendDatum(value, &state_);
  const size_t bytes = state_.size() - before;
  if (rows_after > 0 && state_.size() + bytes > state_.capacity())
    state_.reserve(std::min(state_.size() + (rows_after + 1) * bytes, kUnhashedBytesMax));
  HashBeyond(kUnhashedBytesMax);
}

void Digest::Add(const ErrorReport& report) {
  Add('s', report.sqlstate);
  for (const std::string* field :
       {&report.message, &report.detail, &report.hint, &report.context, &report.severity,
        &report.schema, &report.table, &report.column, &report.constraint, &report.data_type}) {
    Add('m', *field);
  }
}

void Digest::Shrink() {
  HashBeyond(kShrunkBytesMax);
  if (state_.capacity() > 2 * kShrunkBytesMax) state_.shrink_to_fit();
}

void Digest::HashBeyond(size_t bytes) {
  if (state_.size() <= bytes) return;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(state_.data()), state_.size(), hash.data());
  state_.assign(1, 'H').append(hash.begin(), hash.end());
}

// --- TracedResults ---

bool TracedResults::Trace(char tag, absl::string_view bytes) {
  bytes_ += 1 + bytes.size();
  if (is_whole()) digest_.Add(tag, bytes);
  return CountItem();
}

bool TracedResults::Trace(const Row& row, size_t rows_after) {
  if (is_whole()) bytes_ += 1 + BytesOf(row);
  if (is_whole()) digest_.Add(row, rows_after);
  return CountItem();
}

bool TracedResults::CountItem() {
  if (++items_ == items_sent_) changed_ = !is_whole() || digest_ != digest_sent_;
  return items_ > items_sent_ && !changed_ && sink_ != nullptr;
}

Task<absl::Status> TracedResults::Withhold() const {
  return changed_ ? runtime::Done(absl::FailedPreconditionError("the results have changed"))
                  : runtime::Done();
}

void TracedResults::StartOver() {
  if (items_ > items_sent_) {
    items_sent_ = items_;
    digest_sent_ = digest_;
  }
  items_ = bytes_ = 0;
  digest_ = {};
}

Task<absl::Status> TracedResults::Columns(ResultColumns columns) {
  ++bytes_;
  for (const OutputColumn& column : *columns) bytes_ += 1 + column.name.size() + sizeof(uint64_t);
  if (is_whole()) digest_.Add(*columns);
  return CountItem() ? sink_->Columns(std::move(columns)) : Withhold();
}

Task<absl::Status> TracedResults::Rows(std::vector<Row> rows) {
  int64_t withheld = 0;
  size_t left = rows.size();
  for (const Row& row : rows) withheld += Trace(row, --left) ? 0 : 1;
  rows.erase(rows.begin(), rows.begin() + withheld);
  return rows.empty() ? Withhold() : sink_->Rows(std::move(rows));
}

Task<absl::Status> TracedResults::Complete(std::string tag) {
  if (!Trace('t', tag)) return Withhold();
  completed_ = true;
  return sink_->Complete(std::move(tag));
}

Task<absl::Status> TracedResults::BeginCopyOut(CopyFormat format) {
  return Trace('b', absl::StrCat(format.columns)) ? sink_->BeginCopyOut(format) : Withhold();
}

Task<absl::Status> TracedResults::PutCopyData(std::string data) {
  return Trace('p', data) ? sink_->PutCopyData(std::move(data)) : Withhold();
}

Task<absl::Status> TracedResults::EndCopyOut() {
  return Trace('e', "") ? sink_->EndCopyOut() : Withhold();
}

Task<absl::Status> TracedResults::BeginCopyIn(CopyFormat) {
  co_return InternalError("COPY FROM receives its data in a step that may be repeated");
}

Task<absl::StatusOr<std::optional<std::string>>> TracedResults::CopyData() {
  co_return co_await BeginCopyIn({});
}

}  // namespace sql
