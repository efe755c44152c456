#include "sql/engine/exec/scan/fetch_size.h"

#include <algorithm>
#include <optional>
#include <string>

namespace sql {
namespace {

// The target size of one reply from the store. Large rows are fetched in smaller batches.
constexpr size_t kFetchBytes = 1 << 20;
// The first read of values that may be large, and the growth of later reads.
constexpr size_t kFirstFetchKeys = 32;
constexpr size_t kFetchGrowth = 8;

bool MayBeLarge(const Column& column) {
  const Datum::Kind kind = RepresentationOf(column.type);
  return kind == Datum::Kind::kText || kind == Datum::Kind::kArray || kind == Datum::Kind::kRecord;
}

}  // namespace

FetchSize::FetchSize(const Table& table, const Index& index) {
  const bool has_values = index.id == table.primary().id || !index.include.empty();
  if (has_values && std::ranges::any_of(table.columns, MayBeLarge))
    keys_ = first_keys_ = kFirstFetchKeys;
}

size_t FetchSize::Learn(const txn::Values& values) {
  size_t bytes = 0;
  size_t found = 0;
  for (const std::optional<std::string>& value : values) {
    if (!value) continue;
    bytes += value->size();
    ++found;
  }
  Learn(found, bytes);
  return bytes;
}

void FetchSize::Learn(size_t found, size_t bytes) {
  // Missing rows say nothing about the size of the others.
  const size_t fitting = bytes == 0 ? 2 * keys_ : kFetchBytes * found / bytes;
  keys_ = std::clamp<size_t>(fitting, 1, std::min(kFetchGrowth * keys_, kBatchRows));
}

}  // namespace sql
