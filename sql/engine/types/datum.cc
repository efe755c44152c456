#include "sql/engine/types/datum.h"

#include <algorithm>
#include <memory>
#include <type_traits>

#include "absl/strings/string_view.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/large_values.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/text/blanks.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/text/folded_text.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

int CompareArrays(const Type& type, const Array& a, const Array& b) {
  const Type element{.id = type.id, .collation = type.collation};
  const size_t common = std::min(a.elements.size(), b.elements.size());
  for (size_t i = 0; i < common; ++i) {
    const int order = CompareForSort(element, {}, a.elements[i], b.elements[i]);
    if (order != 0) return order;
  }
  if (a.elements.size() != b.elements.size())
    return ComparePlain(a.elements.size(), b.elements.size());
  return a.shape == b.shape ? 0 : ComparePlain(ShapeSortKey(a), ShapeSortKey(b));
}

int CompareByLocale(const Type& type, const Datum& a, const Datum& b) {
  if (type.id == TypeId::kRecord) return RecordOf(type.id).order.compare(type, a, b);
  if (type.id == TypeId::kJsonb)
    return CompareJsonb(Jsonb(a.text()), Jsonb(b.text()), type.collation.get());
  return type.collation->Compare(ComparedText(type.id, a.text()), ComparedText(type.id, b.text()));
}

size_t BytesOfAll(const Row& values) {
  size_t bytes = 0;
  for (const Datum& value : values) bytes += value.bytes();
  return bytes;
}

}  // namespace

template <typename T>
void Datum::Share(size_t heap_bytes, T value) {
  // The copies of an array or a record share its large parts.
  NoteValueBytes(heap_bytes, std::is_same_v<T, Array> || std::is_same_v<T, Record> ? 2 : 8);
  auto shared = std::make_shared<Shared<T>>();
  shared->bytes = sizeof(T) + heap_bytes;
  shared->value = std::move(value);
  std::construct_at(&shared_, std::shared_ptr<const SharedHead>(std::move(shared)));
  storage_ = Storage::kShared;
}

Datum::Datum(Decimal value)
    : shared_(
          std::allocate_shared<Decimal>(runtime::RecyclingAllocator<Decimal>(), std::move(value))),
      kind_(Kind::kDecimal),
      storage_(Storage::kShared) {}

Datum::Datum(Array value) : plain_(), kind_(Kind::kArray) {
  const size_t bytes = BytesOfAll(value.elements);
  Share(bytes, std::move(value));
}

Datum::Datum(Record value) : plain_(), kind_(Kind::kRecord) {
  const size_t bytes = BytesOfAll(value.fields);
  Share(bytes, std::move(value));
}

void Datum::MoveOwned(Datum* other) {
  if (storage_ == Storage::kText) {
    std::construct_at(&text_, std::move(other->text_));
  } else {
    std::construct_at(&shared_, std::move(other->shared_));
  }
}

void Datum::CopyOwned(const Datum& other) {
  if (storage_ == Storage::kText) {
    std::construct_at(&text_, other.text_);
  } else {
    std::construct_at(&shared_, other.shared_);
  }
}

void Datum::DestroyOwned() {
  if (storage_ == Storage::kText) {
    std::destroy_at(&text_);
  } else {
    std::destroy_at(&shared_);
  }
}

void Datum::SetElement(size_t index, Datum element) {
  if (kind_ != Kind::kArray || copies() > 1) *this = Datum(Array(array()));
  auto& own = const_cast<Shared<Array>&>(*static_cast<const Shared<Array>*>(head()));
  Row& elements = own.value.elements;
  if (index >= elements.size()) {
    own.bytes += (index + 1 - elements.size()) * sizeof(Datum);
    elements.resize(index + 1);
    if (!own.value.shape.empty()) own.value.shape[0].length = static_cast<int32_t>(index + 1);
  }
  own.bytes -= elements[index].bytes();
  elements[index] = std::move(element);
  own.bytes += elements[index].bytes();
  own.kept.type = KeptHash::kNone;
}

void Datum::ShareText() {
  std::string text = std::move(text_);
  DestroyOwned();
  const size_t bytes = text.capacity() + 1;
  Share(bytes, std::move(text));
}

template <typename T>
const T& Datum::WrongKind() const {
  BrokenInvariant(is_null() ? "a value is unexpectedly null" : "a value has an unexpected type");
  static const T kEmpty = T();
  return kEmpty;
}
template const bool& Datum::WrongKind() const;
template const int64_t& Datum::WrongKind() const;
template const double& Datum::WrongKind() const;
template const std::string& Datum::WrongKind() const;
template const Uuid& Datum::WrongKind() const;
template const Interval& Datum::WrongKind() const;
template const Decimal& Datum::WrongKind() const;
template const Array& Datum::WrongKind() const;
template const Record& Datum::WrongKind() const;

Datum::Kind RepresentationOf(const Type& type) {
  return type.array ? Datum::Kind::kArray : RecordOf(type.id).held_as;
}

bool IsHeldAs(const Type& type, const Datum& value) {
  if (value.is_null() || type.id == TypeId::kVoid) return true;
  if (!type.array) return value.kind() == RecordOf(type.id).held_as;
  if (value.kind() != Datum::Kind::kArray) return false;
  const Row& elements = value.array().elements;
  return std::all_of(elements.begin(), elements.end(),
                     [&](const Datum& element) { return IsHeldAs({type.id}, element); });
}

size_t Datum::OwnedBytes() const {
  if (storage_ == Storage::kText)
    return text_.capacity() >= sizeof(std::string) / 2 ? text_.capacity() + 1 : 0;
  return kind_ == Kind::kDecimal ? sizeof(Decimal) + decimal().heap_bytes() : head()->bytes;
}

std::string ComparedText(TypeId type, const std::string& text) {
  if (IgnoresCase(type)) return FoldedText(text);
  return type == TypeId::kBpchar ? std::string(WithoutBlanks(text)) : text;
}

int Compare(const Type& type, const Datum& a, const Datum& b) {
  if (type.array) return a.Shares(b) ? 0 : CompareArrays(type, a.array(), b.array());
  if (!type.collation.compares_bytes()) [[unlikely]]
    return CompareByLocale(type, a, b);
  return RecordOf(type.id).order.compare(type, a, b);
}

namespace {

bool IgnoresDifferences(const Type& type) {
  return type.collation && !type.collation->spec().deterministic;
}

size_t HashOfContent(const Type& type, const Datum& value) {
  if (value.is_null()) return kHashOfNull;
  if (type.array) {
    size_t hash = value.array().elements.size();
    for (const Datum& element : value.array().elements) {
      hash = MixBits(hash + Hash({.id = type.id, .collation = type.collation}, element));
    }
    return hash;
  }
  if (IgnoresDifferences(type))
    return HashOfText(type.collation->KeyOf(ComparedText(type.id, value.text())));
  return RecordOf(type.id).order.hash(type, value);
}

}  // namespace

size_t Hash(const Type& type, const Datum& value) {
  Datum::KeptHash* const kept = value.head() != nullptr ? &value.head()->kept : nullptr;
  if (kept == nullptr || IgnoresDifferences(type)) return HashOfContent(type, value);
  const int id = static_cast<int>(type.id);
  if (kept->type.load(std::memory_order_acquire) == id) return kept->hash;
  const size_t hash = HashOfContent(type, value);
  int unset = Datum::KeptHash::kNone;
  if (kept->type.compare_exchange_strong(unset, Datum::KeptHash::kBeingSet)) {
    kept->hash = hash;
    kept->type.store(id, std::memory_order_release);
  }
  return hash;
}

int CompareForSort(const Type& type, SortOrder order, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) {
    const int nulls = a.is_null() - b.is_null();
    return order.nulls_first ? -nulls : nulls;
  }
  const int compared = Compare(type, a, b);
  return order.descending ? (compared < 0) - (compared > 0) : compared;
}

}  // namespace sql
