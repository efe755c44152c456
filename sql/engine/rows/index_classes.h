// The index methods and their operator classes, as PostgreSQL names them.
//
// There are only two kinds of index: ordered ones (row_codec.h) and inverted ones
// (inverted_codec.h). Each class says which of them answers its operators.
#ifndef SQL_ENGINE_ROWS_INDEX_CLASSES_H_
#define SQL_ENGINE_ROWS_INDEX_CLASSES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

struct AccessMethod {
  absl::string_view name;
  uint32_t oid;
  IndexMethod method;
  bool takes_several_columns = true;
  bool takes_include = false;
  bool can_exclude = false;
  absl::string_view extension = {};
};
// In the order of IndexMethod.
absl::Span<const AccessMethod> AccessMethods();
inline const AccessMethod& AccessMethodOf(IndexMethod method) {
  return AccessMethods()[static_cast<size_t>(method)];
}

// What an inverted index stores about a value (sql/engine/expression/terms).
enum TermKind : unsigned {
  kElementTerms = 1 << 0,  // The elements of an array.
  kScalarTerms = 1 << 1,   // The scalars of a document, with their paths.
  kKeyTerms = 1 << 2,      // The top-level keys of a document.
  kLexemeTerms = 1 << 3,
  kTrigramTerms = 1 << 4,
  kValueTerms = 1 << 5,  // The whole value.
  kPathTerms = 1 << 6,   // The paths in an array, not hashed.
};

// The distance by which a vector index finds the nearest rows.
enum class VectorMetric : uint8_t { kL2, kInnerProduct, kCosine, kL1, kHamming, kJaccard };
absl::string_view OperatorOf(VectorMetric metric);

struct IndexClass {
  enum class Entries : uint8_t {
    kByValue,
    kByExtent,  // See extent.h.
    kByTerms,   // The index is inverted.
  };

  std::string name;
  IndexMethod method = IndexMethod::kBtree;
  Type type = {};
  bool is_default = true;
  absl::string_view extension = {};
  Entries entries = Entries::kByValue;
  unsigned terms = kValueTerms;  // The set of TermKind that its column has in an inverted index.
  uint32_t oid = 0;  // An extension chooses its own. The engine's classes take the others in turn.
  VectorMetric metric = VectorMetric::kL2;  // For hnsw and ivfflat.

  // Whether `type` is the ClassTypeOf() that column, or its very array type.
  bool Accepts(const Type& column) const;
};
// Sorted by OID. A type that keys can hold gets B-tree and hash classes that are named after it,
// unless an extension has registered a B-tree class for it.
const std::vector<IndexClass>& IndexClasses();

// Returns the type that stands for all types with the same operator classes: text for varchar,
// anyrange for all ranges, an array of unknown for all arrays.
Type ClassTypeOf(const Type& type);
// Returns the class of this name, or the default class for `type` if `name` is empty, or null. A
// class that is named need not accept the type.
const IndexClass* FindIndexClass(IndexMethod method, absl::string_view name, const Type& type);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_INDEX_CLASSES_H_
