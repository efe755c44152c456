#include "sql/engine/exec/member_set.h"

#include <cstddef>

namespace sql {
namespace {

std::vector<bool> NullsIn(const Row& row) {
  std::vector<bool> nulls(row.size());
  for (size_t i = 0; i < row.size(); ++i) nulls[i] = row[i].is_null();
  return nulls;
}

Row WithNullsAt(Row row, const std::vector<bool>& nulls) {
  for (size_t i = 0; i < row.size(); ++i) {
    if (nulls[i]) row[i] = Datum();
  }
  return row;
}

}  // namespace

Datum EqualityOfRows(const std::vector<Type>& types, const Row& a, const Row& b) {
  Datum result(true);
  for (size_t i = 0; i < types.size(); ++i) {
    if (a[i].is_null() || b[i].is_null()) {
      result = Datum();
    } else if (Compare(types[i], a[i], b[i]) != 0) {
      return Datum(false);
    }
  }
  return result;
}

absl::Status MemberSet::Add(Row row) {
  if (HasNull(row)) patterns_.insert(NullsIn(row));
  return rows_.Add(&row).status();
}

// Two rows compare as null if they are equal once each has the nulls of both. A KeyTable takes
// nulls as equal, so it finds such a row.
Datum MemberSet::Contains(const Row& row) {
  const bool has_null = HasNull(row);
  const KeyTable* const table = has_null ? RowsWith(NullsIn(row)) : &rows_;
  if (table == nullptr) {
    for (size_t i = 0; i < rows_.size(); ++i) {
      if (EqualityOfRows(rows_.types(), row, rows_.key(i)).is_null()) return {};
    }
    return Datum(false);
  }
  if (table->Find(row)) return has_null ? Datum() : Datum(true);
  for (const Nulls& nulls : patterns_) {
    if (table->Find(WithNullsAt(row, nulls))) return {};
  }
  return Datum(false);
}

const KeyTable* MemberSet::RowsWith(const Nulls& nulls) {
  constexpr size_t kCopiesMax = 8;
  if (const auto known = copies_.find(nulls); known != copies_.end()) return known->second.get();
  if (copies_.size() == kCopiesMax) return nullptr;
  std::unique_ptr<KeyTable>& copy = copies_[nulls];
  copy = std::make_unique<KeyTable>(rows_.types(), &context_);
  for (size_t i = 0; i < rows_.size() && copy != nullptr; ++i) {
    Row key = WithNullsAt(rows_.key(i), nulls);
    if (!copy->Add(&key).ok()) copy.reset();
  }
  return copy.get();
}

}  // namespace sql
