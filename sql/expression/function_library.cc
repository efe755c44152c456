#include "sql/expression/function_library.h"

#include <algorithm>

#include "runtime/check.h"
#include "sql/catalog/builtins.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/key_space.h"
#include "sql/expression/evaluate.h"

namespace sql {
namespace {

// As in PostgreSQL, an OID is unique only within its catalog, so system views use these too.
constexpr uint32_t kFirstFunctionOid = 10'000, kEndOfFunctionOids = kFirstTableId;

// A signature with `T` has an overload for each type. Those for arrays of the rarer types get no
// OID, because the range of OIDs is small.
bool IsRareOverload(const Function& function) {
  return std::ranges::any_of(function.arguments,
                             [](const Type& type) { return type.array && type.id > TypeId::kOid; });
}

std::vector<FunctionTable> CoreTables() {
  return {
      {"Strings", TextFunctions()},
      {"Strings", TextFormatFunctions()},
      {"Strings", UnicodeFunctions()},
      {"JSON", JsonBuildingFunctions()},
      {"JSON", JsonReadingFunctions()},
      {"JSON", JsonbFunctions()},
      {"JSON", JsonPathFunctions()},
      {"Enums", EnumFunctions()},
      {"Ranges", RangeFunctions()},
      {"Network addresses", NetworkFunctions()},
      {"Bits and bytes", BitFunctions()},
      {"UUIDs and digests", ExtensionFunctions()},
      {"Regular expressions", RegexFunctions()},
      {"Numbers", NumberFunctions()},
      {"Dates and times", TimeFunctions()},
      {"Formatting", MomentTextFunctions()},
      {"Formatting", MomentReadingFunctions()},
      {"Formatting", NumberTextFunctions()},
      {"Arrays", ArrayFunctions()},
      {"Session and server", SystemFunctions()},
      {"Catalog", CatalogFunctions()},
      {"Privileges", PrivilegeFunctions()},
      {"Session and server", RowIdFunctions()},
      {"Comparisons", ComparisonFunctions()},
      {"Numbers", NumberOperators()},
      {"Strings", TextOperators()},
      {"Dates and times", TimeOperators()},
      {"Series and sets", SetFunctions()},
      {"Aggregates", PlainAggregates()},
      {"Aggregates", StatisticAggregates()},
      {"Aggregates", JsonAggregates()},
      {"Windows", WindowFunctions()},
  };
}

}  // namespace

FunctionLibrary::FunctionLibrary(const FunctionLibrary* base,
                                 const std::vector<FunctionTable>& tables,
                                 std::vector<Function> generated)
    : own_(std::move(generated)) {
  if (base != nullptr) {
    tables_ = base->tables_;
    numbered_ = base->numbered_;
    operators_ = base->operators_;
    by_name_ = base->by_name_;
  }
  for (const FunctionTable& table : tables) {
    tables_.push_back(table);
    for (const FunctionEntry& entry : table.entries) {
      for (Function& function : FunctionsOf(entry)) {
        function.schema = table.schema;
        own_.push_back(std::move(function));
      }
    }
  }
  for (Function& function : own_) {
    if (!function.is_operator && !IsRareOverload(function))
      function.oid = kFirstFunctionOid + static_cast<uint32_t>(numbered_.size());
    CHECK(function.oid < kEndOfFunctionOids) << "functions have used up their oids";
    Add(&function);
  }
}

void FunctionLibrary::Add(const Function* function) {
  if (function->oid != 0) numbered_.push_back(function);
  if (function->is_operator) operators_.push_back(function);
  by_name_[{function->is_operator ? "" : function->schema, function->name}].push_back(function);
}

FunctionLibrary::List FunctionLibrary::Named(absl::string_view schema,
                                             absl::string_view name) const {
  const auto found = by_name_.find(std::pair(schema, name));
  return found == by_name_.end() ? List() : found->second;
}

FunctionLibrary::List FunctionLibrary::Operators(absl::string_view name) const {
  return Named("", name);
}

const Function* FunctionLibrary::Find(int64_t oid) const {
  const int64_t place = oid - kFirstFunctionOid;
  return place >= 0 && place < std::ssize(numbered_) ? numbered_[static_cast<size_t>(place)]
                                                     : nullptr;
}

const FunctionLibrary& CoreFunctions() {
  static const auto* const library =
      new FunctionLibrary(nullptr, CoreTables(), ComparisonOperators());
  return *library;
}

const FunctionLibrary& LibraryOf(const Catalog* catalog) {
  const FunctionLibrary* const library =
      catalog == nullptr ? nullptr : catalog->builtins().functions;
  return library != nullptr ? *library : CoreFunctions();
}

const FunctionLibrary& LibraryOf(const Evaluation& in) {
  return LibraryOf(in.session == nullptr ? nullptr : &in.session->catalog());
}

}  // namespace sql
