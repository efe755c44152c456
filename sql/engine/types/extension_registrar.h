// ExtensionRegistrar: the one interface through which extensions hand their records to the engine.
//
// The engine declares RegisterExtensions(), and sql/extensions/extensions.cc defines it. So a
// program cannot link without the extensions, and nothing runs before main(). Each part of the
// engine asks for the kind of record that it uses, with RecordsOfExtensions().
//
// Lifetime:    the process. The records never change, so any thread may read them.
#ifndef SQL_ENGINE_TYPES_EXTENSION_REGISTRAR_H_
#define SQL_ENGINE_TYPES_EXTENSION_REGISTRAR_H_

#include <vector>

#include "absl/types/span.h"
#include "sql/engine/types/type.h"

namespace sql {

struct CastEntry;       // Defined in sql/engine/expression/casts/casts.h.
struct Correction;      // Defined in sql/engine/expression/resolver/corrected_functions.h.
struct Extension;       // Defined in sql/engine/catalog/builtins/extensions.h.
struct ExtentRules;     // Defined in sql/engine/rows/extent.h.
struct FunctionTable;   // Defined in sql/engine/expression/registry.h.
struct IndexClass;      // Defined in sql/engine/rows/index_classes.h.
struct PatternQueries;  // Defined in sql/engine/expression/terms/term_query.h.
struct PointSource;     // Defined in sql/engine/expression/vectors/vector_index.h.
struct SubscriptRules;  // Defined in sql/engine/expression/resolver/subscripts.h.
struct TermSource;      // Defined in sql/engine/expression/terms/value_terms.h.
struct TypeRecord;      // Defined in type_record.h.

// Each record is copied. What it refers to must live as long as the process.
class ExtensionRegistrar {
 public:
  virtual ~ExtensionRegistrar() = default;

  virtual void Add(const Extension& /*name_and_script*/) {}
  virtual void Add(const absl::Span<const TypeRecord>& /*types*/) {}
  virtual void Add(const FunctionTable& /*functions_and_operators*/) {}
  virtual void Add(const absl::Span<const CastEntry>& /*casts*/) {}
  virtual void Add(const SubscriptRules& /*subscripts*/) {}
  virtual void Add(const Correction& /*other_body*/) {}

  // An operator class, and what an index of that class needs to know of a value.
  virtual void Add(const IndexClass& /*operator_class*/) {}
  virtual void Add(const TermSource& /*terms*/) {}
  virtual void Add(const PatternQueries& /*queries*/) {}
  virtual void Add(const ExtentRules& /*extents*/) {}
  virtual void Add(const PointSource& /*points*/) {}
};

// It runs once for each kind of record, while the engine builds its tables. So it must not read
// those tables, as RecordOf() and CoreFunctions() do.
void RegisterExtensions(ExtensionRegistrar* to);

// Returns the records of one kind, in the order of their registration.
template <typename Record>
const std::vector<Record>& RecordsOfExtensions() {
  struct Collector final : ExtensionRegistrar {
    Collector() { RegisterExtensions(this); }
    using ExtensionRegistrar::Add;
    void Add(const Record& record) override { records.push_back(record); }

    std::vector<Record> records;
  };
  static const auto* const kCollected = new Collector();
  return kCollected->records;
}

// Returns the record whose `type` is this one, or null if there is none.
template <typename Record>
const Record* FindRecordOfExtension(TypeId type) {
  for (const Record& record : RecordsOfExtensions<Record>()) {
    if (record.type == type) return &record;
  }
  return nullptr;
}

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_EXTENSION_REGISTRAR_H_
