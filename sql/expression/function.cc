#include "sql/expression/function.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/check.h"
#include "sql/expression/functions/function_tables.h"
#include "sql/expression/registry.h"
#include "sql/types/range.h"
#include "sql/types/type_definition.h"

namespace sql {
namespace {

constexpr TypeId kElementTypes[] = {
    TypeId::kBoolean,      TypeId::kSmallint,     TypeId::kInteger,  TypeId::kBigint,
    TypeId::kReal,         TypeId::kDouble,       TypeId::kNumeric,  TypeId::kText,
    TypeId::kVarchar,      TypeId::kBpchar,       TypeId::kName,     TypeId::kChar,
    TypeId::kBytea,        TypeId::kDate,         TypeId::kTime,     TypeId::kTimestamp,
    TypeId::kTimestamptz,  TypeId::kInterval,     TypeId::kUuid,     TypeId::kJsonb,
    TypeId::kOid,          TypeId::kRegclass,     TypeId::kRegtype,  TypeId::kRegproc,
    TypeId::kRegnamespace, TypeId::kRegprocedure, TypeId::kJson,     TypeId::kJsonpath,
    TypeId::kEnum,         TypeId::kRecord,       TypeId::kTimetz,   TypeId::kInet,
    TypeId::kCidr,         TypeId::kMacaddr,      TypeId::kBit,      TypeId::kVarbit,
    TypeId::kInt4Range,    TypeId::kInt8Range,    TypeId::kNumRange, TypeId::kDateRange,
    TypeId::kTsRange,      TypeId::kTstzRange,
};

// Parses a type in a signature, substituting `element` for T, V and R.
Type TypeOf(absl::string_view written, TypeId element) {
  Type type;
  absl::ConsumeSuffix(&written, "?");
  type.array = absl::ConsumeSuffix(&written, "[]");
  if (written == "T" || written == "V" || written == "R") {
    type.id = element;
  } else if (written == "E") {
    type.id = SubtypeOf(element).id;
  } else if (written == "anyenum") {
    type.id = TypeId::kEnum;
  } else if (written == "any") {
    type.id = TypeId::kUnknown;
  } else {
    const std::optional<TypeId> id = FindType(written);
    CHECK(id) << "a signature names the type " << written;
    type.id = *id;
  }
  return type;
}

bool IsOperatorName(absl::string_view name) {
  return !absl::ascii_isalpha(static_cast<unsigned char>(name[0])) && name[0] != '_';
}

void SetResult(absl::string_view written, TypeId element, Function* function) {
  function->returns_set = absl::ConsumePrefix(&written, "setof ");
  std::vector<RecordField> columns;
  for (const absl::string_view column : absl::StrSplit(written, ", ")) {
    const std::vector<std::string> words = absl::StrSplit(column, ' ');
    columns.push_back({words.size() > 1 ? words[0] : "", TypeOf(words.back(), element)});
  }
  if (columns.size() == 1) function->column = columns[0].name;
  function->result = columns.size() == 1 ? columns[0].type : AnonymousRecordType(columns);
  if (function->returns_set) function->result.array = true;
}

Function FunctionOf(const FunctionEntry& entry, TypeId element) {
  const absl::string_view signature = entry.signature;
  const size_t open = signature.find('(');
  const size_t close = signature.rfind(')');
  CHECK(open != signature.npos && close != signature.npos && close + 2 < signature.size())
      << signature;

  Function function;
  function.name = std::string(signature.substr(0, open));
  absl::string_view arguments = signature.substr(open + 1, close - open - 1);
  function.variadic = absl::ConsumeSuffix(&arguments, "...");
  for (const absl::string_view type : absl::StrSplit(arguments, ", ", absl::SkipEmpty())) {
    function.arguments.push_back(TypeOf(type, element));
  }
  SetResult(signature.substr(close + 2), element, &function);
  function.evaluate = entry.evaluate;
  function.strict = (entry.traits & kTakesNulls) == 0;
  if (entry.traits & kStable) function.volatility = Volatility::kStable;
  if (entry.traits & (kVolatile | kWaits)) function.volatility = Volatility::kVolatile;
  function.waits = (entry.traits & kWaits) != 0;
  function.takes_json = (entry.traits & kTakesJson) != 0;
  function.is_operator = IsOperatorName(function.name);
  return function;
}

std::vector<Function> BuildFunctions() {
  std::vector<Function> functions = ComparisonOperators();
  for (const FunctionTable& table : FunctionTables()) {
    for (const FunctionEntry& entry : table.entries) {
      std::vector<Function> some = FunctionsOf(entry);
      std::move(some.begin(), some.end(), std::back_inserter(functions));
    }
  }
  return functions;
}

using FunctionIndex = absl::flat_hash_map<std::string, std::vector<const Function*>>;

FunctionIndex IndexFunctions(bool operators) {
  FunctionIndex index;
  for (const Function& function : AllFunctions()) {
    if (function.is_operator == operators) index[function.name].push_back(&function);
  }
  return index;
}

}  // namespace

std::vector<FunctionTable> FunctionTables() {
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
      {"Sequences, locks, large objects and sizes", WaitingFunctions()},
      {"Session and server", RowIdFunctions()},
      {"Comparisons", ComparisonFunctions()},
      {"Numbers", NumberOperators()},
      {"Strings", TextOperators()},
      {"Dates and times", TimeOperators()},
  };
}

absl::Span<const TypeId> ElementTypes() { return kElementTypes; }

std::vector<Function> FunctionsOf(const FunctionEntry& entry) {
  const absl::string_view signature = entry.signature;
  const auto names = [&](char placeholder) {
    for (size_t at = signature.find(placeholder); at != signature.npos;
         at = signature.find(placeholder, at + 1)) {
      if (absl::StrContains("( ", signature[at - 1])) return true;
    }
    return false;
  };
  const auto optional = absl::c_count(signature.substr(signature.find('(')), '?');
  std::vector<Function> functions;
  const auto add = [&](TypeId element) {
    functions.push_back(FunctionOf(entry, element));
    for (int i = 0; i < optional; ++i) {
      functions.push_back(functions.back());
      functions.back().arguments.pop_back();
    }
  };
  const bool all = names('T'), no_text = names('V'), ranges = names('R');
  for (const TypeId element : kElementTypes) {
    if (all || (no_text && !IsText(element)) || (ranges && IsRange(element))) add(element);
  }
  if (functions.empty()) add(TypeId::kUnknown);
  return functions;
}

const std::vector<Function>& AllFunctions() {
  static const std::vector<Function> functions = BuildFunctions();
  return functions;
}

absl::Span<const Function* const> FunctionsNamed(absl::string_view name, bool is_operator) {
  static const FunctionIndex functions = IndexFunctions(false);
  static const FunctionIndex operators = IndexFunctions(true);
  const FunctionIndex& index = is_operator ? operators : functions;
  const auto found = index.find(name);
  if (found == index.end()) return {};
  return found->second;
}

bool ReturnsSet(absl::string_view name) {
  const absl::Span<const Function* const> functions = FunctionsNamed(name, /*is_operator=*/false);
  return !functions.empty() && functions[0]->returns_set;
}

}  // namespace sql
