#include "sql/engine/expression/batches/batch_order.h"

#include <utility>

#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/collation.h"

namespace sql {
namespace {

using ColumnForm = ColumnValues::Form;

bool IsPlainString(const Type& type) {
  return !type.array && (IsText(type.id) || type.id == TypeId::kBytea);
}

// Returns the form that both have, or else kDatums.
ColumnForm CommonForm(const ColumnValues& a, const ColumnValues& b) {
  return a.form() == b.form() ? a.form() : ColumnForm::kDatums;
}

}  // namespace

BatchOrder::BatchOrder(Type type)
    : type_(std::move(type)),
      equates_bytes_(IsPlainString(type_) &&
                     (!type_.collation || type_.collation->spec().deterministic)),
      orders_bytes_(equates_bytes_ && type_.collation.compares_bytes()) {}

int BatchOrder::Compare(const ColumnValues& a, size_t a_row, const ColumnValues& b,
                        size_t b_row) const {
  switch (CommonForm(a, b)) {
    case ColumnForm::kBooleans:
      return a.booleans()[a_row] - b.booleans()[b_row];
    case ColumnForm::kIntegers:
      return ComparePlain(a.integers()[a_row], b.integers()[b_row]);
    case ColumnForm::kReals:
      return CompareReals(a.reals()[a_row], b.reals()[b_row]);
    case ColumnForm::kDecimals:
      return ComparePlain(__int128{a.integers()[a_row]} * kPowersOfTen[b.scale()],
                          __int128{b.integers()[b_row]} * kPowersOfTen[a.scale()]);
    case ColumnForm::kTexts: {
      const absl::string_view left = ComparedPart(a.texts()[a_row]);
      const absl::string_view right = ComparedPart(b.texts()[b_row]);
      if (orders_bytes_) return left.compare(right);
      const Collation* const locale =
          type_.collation.compares_bytes() ? nullptr : type_.collation.get();
      if (type_.id == TypeId::kJsonb) return CompareJsonb(Jsonb(left), Jsonb(right), locale);
      if (locale != nullptr && IsText(type_.id)) return locale->Compare(left, right);
      break;
    }
    default:
      break;
  }
  Datum a_spare;
  Datum b_spare;
  return sql::Compare(type_, a.At(a_row, &a_spare), b.At(b_row, &b_spare));
}

int BatchOrder::CompareForSort(SortOrder order, const ColumnValues& a, size_t a_row,
                               const ColumnValues& b, size_t b_row) const {
  if (a.is_null(a_row) || b.is_null(b_row)) {
    const int nulls = a.nulls()[a_row] - b.nulls()[b_row];
    return order.nulls_first ? -nulls : nulls;
  }
  const int compared = Compare(a, a_row, b, b_row);
  return order.descending ? ComparePlain(0, compared) : compared;
}

bool BatchOrder::AreEqual(const ColumnValues& a, size_t a_row, const ColumnValues& b,
                          size_t b_row) const {
  if (a.is_null(a_row) || b.is_null(b_row)) return a.is_null(a_row) == b.is_null(b_row);
  if (!equates_bytes_ || CommonForm(a, b) != ColumnForm::kTexts)
    return Compare(a, a_row, b, b_row) == 0;
  const absl::string_view left = a.texts()[a_row];
  const absl::string_view right = b.texts()[b_row];
  return left.size() == right.size() ? left == right : ComparedPart(left) == ComparedPart(right);
}

void BatchOrder::KeepEqual(const ColumnValues& a, RowNumbers a_rows, const ColumnValues& b,
                           RowNumbers b_rows, absl::Span<uint8_t> equal) const {
  const ColumnForm form = CommonForm(a, b);
  const bool are_integers =
      form == ColumnForm::kIntegers || (form == ColumnForm::kDecimals && a.scale() == b.scale());
  if (are_integers && !a.has_nulls() && !b.has_nulls()) {
    const ColumnView<int64_t> left = a.integers();
    const ColumnView<int64_t> right = b.integers();
    for (size_t i = 0; i < equal.size(); ++i)
      equal[i] &= left[a_rows[i]] == right[b_rows[i]] ? 1 : 0;
    return;
  }
  for (size_t i = 0; i < equal.size(); ++i) {
    if (equal[i] != 0 && !AreEqual(a, a_rows[i], b, b_rows[i])) equal[i] = 0;
  }
}

template <typename Use>
void BatchOrder::WithHasher(const ColumnValues& values, const Use& use) const {
  switch (values.form()) {
    case ColumnForm::kBooleans:
      return use([view = values.booleans()](size_t row) { return HashOfBoolean(view[row] != 0); });
    case ColumnForm::kIntegers:
      return use([view = values.integers()](size_t row) { return HashOfInteger(view[row]); });
    case ColumnForm::kReals:
      return use([view = values.reals()](size_t row) { return HashOfReal(view[row]); });
    case ColumnForm::kDecimals:
      return use([view = values.integers(), scale = values.scale()](size_t row) {
        return MixBits(HashOfScaled(view[row], scale));
      });
    case ColumnForm::kTexts:
      if (!equates_bytes_) break;
      return use([this, view = values.texts()](size_t row) {
        return HashOfText(ComparedPart(view[row]));
      });
    default:
      break;
  }
  Datum spare;
  use([&](size_t row) { return Hash(type_, values.At(row, &spare)); });
}

void BatchOrder::ExtendHashes(const ColumnValues& values, absl::Span<size_t> hashes) const {
  const ColumnValues* const dictionary = values.dictionary().get();
  const bool by_codes = dictionary != nullptr && dictionary->size() < hashes.size();
  const ColumnValues& hashed = by_codes ? *dictionary : values;
  std::vector<size_t> of_values(by_codes ? dictionary->size() : hashes.size());
  WithHasher(hashed, [&](const auto& hash_of) {
    const ColumnView<uint8_t> nulls = hashed.nulls();
    size_t row = 0;
    for (size_t& hash : of_values) {
      hash = nulls[row] != 0 ? kHashOfNull : hash_of(row);
      ++row;
    }
  });
  const size_t* const each = of_values.data();
  const uint32_t* const codes = by_codes ? values.codes().data() : nullptr;
  for (size_t row = 0; row < hashes.size(); ++row)
    hashes[row] = ExtendKeyHash(hashes[row], each[codes != nullptr ? codes[row] : row]);
}

std::vector<size_t> HashKeyColumns(absl::Span<const BatchOrder> orders, ColumnSpan keys,
                                   size_t rows) {
  std::vector<size_t> hashes(rows);
  for (size_t i = 0; i < orders.size(); ++i)
    orders[i].ExtendHashes(*keys[i], absl::MakeSpan(hashes));
  return hashes;
}

}  // namespace sql
