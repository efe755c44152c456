#include "sql/engine/expression/function_library.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/levels/features.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/extension_registrar.h"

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

// No schema can have this name.
constexpr absl::string_view kExtensionsKey = "pg_extension";

bool NeedsItsExtension(const Function& function) {
  return !function.extension.empty() && !FindKnownExtension(function.extension)->always_present;
}

std::vector<FunctionTable> TablesOfDataTypes() {
  return {
      {"Strings", TextFunctions()},
      {"Strings", TextFormatFunctions()},
      {"Strings", UnicodeFunctions()},
      {.subject = "Strings", .entries = UnquoteFunctions(), .since = runtime::Level::k3},
      {"JSON", JsonBuildingFunctions()},
      {"JSON", JsonReadingFunctions()},
      {"JSON", JsonbFunctions()},
      {"JSON", JsonPathFunctions()},
      {"Enums", EnumFunctions()},
      {"Ranges", RangeFunctions()},
      {"Network addresses", NetworkFunctions()},
      TablesOfExtensions(FunctionSlot::kAfterNetworks),
      {"Bits and bytes", BitFunctions()},
      TablesOfExtensions(FunctionSlot::kAfterBits),
      {"Regular expressions", RegexFunctions()},
      {"Numbers", NumberFunctions()},
      {.subject = "Numbers", .entries = DegreeFunctions(), .since = runtime::Level::k3},
      {"Dates and times", TimeFunctions()},
      {"Formatting", MomentTextFunctions()},
      {"Formatting", MomentReadingFunctions()},
      {"Formatting", NumberTextFunctions()},
      {"Arrays", ArrayFunctions()},
  };
}

std::vector<FunctionTable> CoreTables() {
  const std::vector<FunctionTable> others = {
      {"Session and server", SystemFunctions()},
      {"Catalog", CatalogFunctions()},
      {"Catalog", PartitionFunctions()},
      {"Catalog", RoutineFunctions()},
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
      {.subject = "Aggregates",
       .entries = OrderedSetAggregates(),
       .traits = kOrderedSet,
       .since = runtime::Level::k2},
      {"Windows", WindowFunctions()},
      {"Change streams", LsnFunctions()},
      {.subject = "Money", .entries = MoneyFunctions(), .since = runtime::Level::k3},
      {.subject = "Network addresses", .entries = MacaddrFunctions(), .since = runtime::Level::k3},
      {.subject = "Transaction ids",
       .entries = TransactionIdFunctions(),
       .since = runtime::Level::k3},
      TablesOfExtensions(FunctionSlot::kAfterTransactionIds),
      {.subject = "Bits and bytes", .entries = SendFunctions(), .since = runtime::Level::k4},
  };
  std::vector<FunctionTable> tables = TablesOfDataTypes();
  tables.insert(tables.end(), others.begin(), others.end());
  return tables;
}

// Replaces each TablesOfExtensions() by the tables that it stands for.
std::vector<FunctionTable> WithSlotsFilled(const std::vector<FunctionTable>& tables) {
  std::vector<FunctionTable> filled;
  for (const FunctionTable& table : tables) {
    if (!table.entries.empty()) {
      filled.push_back(table);
      continue;
    }
    for (const FunctionTable& registered : RecordsOfExtensions<FunctionTable>()) {
      if (registered.slot == table.slot) filled.push_back(registered);
    }
  }
  return filled;
}

// PostgreSQL has a function for each operator. Aggregates are often built from these.
struct OperatorFunction {
  const char* name;
  absl::string_view symbol;
  TypeId operands;
  runtime::Level since = runtime::Level::k2;
};
constexpr OperatorFunction kOperatorFunctions[] = {
    {"int4pl", "+", TypeId::kInteger},
    {"int4mul", "*", TypeId::kInteger},
    {"int4and", "&", TypeId::kInteger},
    {"int4or", "|", TypeId::kInteger},
    {"int8pl", "+", TypeId::kBigint},
    {"int8mul", "*", TypeId::kBigint},
    {"float8pl", "+", TypeId::kDouble},
    {"float8mul", "*", TypeId::kDouble},
    {"numeric_add", "+", TypeId::kNumeric},
    {"numeric_mul", "*", TypeId::kNumeric},
    {"interval_pl", "+", TypeId::kInterval},
    {"textcat", "||", TypeId::kText},
    {"int4mi", "-", TypeId::kInteger, runtime::Level::k3},
    {"int8mi", "-", TypeId::kBigint, runtime::Level::k3},
    {"numeric_sub", "-", TypeId::kNumeric, runtime::Level::k3},
    {"interval_mi", "-", TypeId::kInterval, runtime::Level::k3},
    {"float8mi", "-", TypeId::kDouble, runtime::Level::k3},
};

void AddOperatorFunctions(const FunctionEntry& entry, std::vector<Function>* functions) {
  const absl::string_view signature = entry.signature;
  for (const auto& [name, symbol, operands, since] : kOperatorFunctions) {
    if (signature.substr(0, signature.find('(')) != symbol) continue;
    for (Function& function : FunctionsOf(entry)) {
      if (function.arguments != std::vector<Type>(2, Type{operands})) continue;
      function.name = name;
      function.is_operator = false;
      function.since = since;
      functions->push_back(std::move(function));
    }
  }
}

// Adds int4eq(), text_lt() and the like, from which users build operators.
void AddComparisonFunctions(std::vector<Function>* functions) {
  constexpr std::pair<TypeId, const char*> kPrefixes[] = {
      {TypeId::kBoolean, "bool"}, {TypeId::kSmallint, "int2"}, {TypeId::kInteger, "int4"},
      {TypeId::kBigint, "int8"},  {TypeId::kDouble, "float8"}, {TypeId::kNumeric, "numeric_"},
      {TypeId::kText, "text"},    {TypeId::kUuid, "uuid_"}};
  constexpr const char* kSuffixes[] = {"", "eq", "ne", "lt", "le", "gt", "ge"};  // By Comparison.
  for (const Function& comparison : ComparisonOperators()) {
    for (const auto& [type, prefix] : kPrefixes) {
      if (comparison.arguments[0] != Type{type} || comparison.arguments[1] != Type{type}) continue;
      const bool orders_text = type == TypeId::kText && comparison.comparison >= Comparison::kLess;
      Function& function = functions->emplace_back(comparison);
      function.name = absl::StrCat(prefix, orders_text ? "_" : "",
                                   kSuffixes[static_cast<size_t>(comparison.comparison)]);
      function.is_operator = false;
      function.since = runtime::Level::k3;
    }
  }
}

std::vector<Function> GeneratedFunctions() {
  std::vector<Function> functions = ComparisonOperators();
  AddComparisonFunctions(&functions);
  for (const FunctionTable& table : CoreTables()) {
    for (const FunctionEntry& entry : table.entries) AddOperatorFunctions(entry, &functions);
  }
  return functions;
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
  for (const FunctionTable& table : WithSlotsFilled(tables)) {
    tables_.push_back(table);
    for (const FunctionEntry& entry : table.entries) {
      for (Function& function : FunctionsOf(entry)) {
        function.schema = table.schema;
        function.traits |= table.traits;
        function.extension = table.extension;
        function.since = std::max(function.since, table.since);
        if (NeedsItsExtension(function))
          function.since = std::max(function.since, FindKnownExtension(table.extension)->since);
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
  if (!function->extension.empty()) by_name_[{kExtensionsKey, function->name}].push_back(function);
  if (NeedsItsExtension(*function) && function->comparison == Comparison::kNone) return;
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

FunctionLibrary::List FunctionLibrary::OfExtensions(absl::string_view name) const {
  return Named(kExtensionsKey, name);
}

const Function* FunctionLibrary::Find(int64_t oid) const {
  const int64_t place = oid - kFirstFunctionOid;
  return place >= 0 && place < std::ssize(numbered_) ? numbered_[static_cast<size_t>(place)]
                                                     : nullptr;
}

const FunctionLibrary& CoreFunctions() {
  static const auto* const library =
      new FunctionLibrary(nullptr, CoreTables(), GeneratedFunctions());
  return *library;
}

const FunctionLibrary& LibraryOf(const Catalog* catalog) {
  const FunctionLibrary* const library =
      catalog == nullptr ? nullptr : catalog->builtins().functions;
  return library != nullptr ? *library : CoreFunctions();
}

const FunctionLibrary& LibraryOf(const Evaluation& in) { return LibraryOf(in.catalog()); }

absl::string_view SchemaOf(const Catalog& catalog, const Function& function) {
  for (const Type& type : function.arguments) {
    if (SchemaOfMember(catalog, ExtensionOf(type.id)).empty()) return "";
  }
  return function.extension.empty() ? function.schema : SchemaOfMember(catalog, function.extension);
}

void AddExtensionFunctions(const Catalog& catalog, absl::string_view schema, absl::string_view name,
                           std::vector<const Function*>* functions) {
  for (const Function* const function : LibraryOf(&catalog).OfExtensions(name)) {
    if (std::ranges::count(*functions, function) > 0) continue;
    if (schema == "pg_catalog" ? CreatedExtension(catalog, function->extension) != nullptr
                               : HasExtensionIn(catalog, function->extension, schema))
      functions->push_back(function);
  }
}

absl::string_view ExtensionOfCall(const Catalog& catalog, absl::string_view name,
                                  absl::Span<const Type> arguments) {
  const FunctionLibrary& library = LibraryOf(&catalog);
  const auto takes = [](const Type& taken, const Type& given) {
    return given.id == TypeId::kUnknown || (taken.id == given.id && taken.array == given.array);
  };
  const auto is_typed = [](const Type& type) { return type.id != TypeId::kUnknown; };
  // Without a type, an argument says nothing against an overload of pg_catalog.
  const bool shares_name =
      !library.Named("pg_catalog", name).empty() || !library.Operators(name).empty();
  for (const Function* const function : library.OfExtensions(name)) {
    if (!NeedsItsExtension(*function)) return function->extension;
    if (shares_name && CreatedExtension(catalog, function->extension) == nullptr) continue;
    if (shares_name && std::ranges::none_of(arguments, is_typed)) continue;
    if (std::ranges::equal(function->arguments, arguments, takes)) return function->extension;
  }
  return "";
}

}  // namespace sql
