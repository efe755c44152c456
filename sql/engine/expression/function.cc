#include "sql/engine/expression/function.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

// Parses a type in a signature, substituting `element` for T, V and R.
Type TypeOf(absl::string_view written, TypeId element) {
  Type type;
  absl::ConsumeSuffix(&written, "?");
  type.array = absl::ConsumeSuffix(&written, "[]");
  if (written == "T" || written == "V" || written == "R") {
    type.id = element;
  } else if (written == "E") {
    type.id = RangeFamilyOf(element).subtype;
  } else if (written == "M") {
    type.id = RangeFamilyOf(element).multirange;
  } else if (written == "anyarray") {
    type.array = true;
  } else if (written == "int2vector") {
    type = kInt2VectorType;
  } else if (written == "anyenum") {
    type.id = TypeId::kEnum;
  } else if (written == "any" || written == "anyelement") {
    type.id = TypeId::kUnknown;
  } else {
    std::optional<TypeId> id = FindType(written);
    if (!id) id = FindExtensionType(written);
    CHECK(id) << "a signature names the type " << written;
    type.id = *id;
  }
  return type;
}

bool IsOperatorName(absl::string_view name) {
  return !absl::ascii_isalpha(static_cast<unsigned char>(name[0])) && name[0] != '_';
}

void SetResult(absl::string_view written, TypeId element, Function* function) {
  function->returns_trigger = written == "trigger";
  if (function->returns_trigger) written = "record";
  function->returns_set = absl::ConsumePrefix(&written, "setof ");
  std::vector<RecordField> columns;
  for (const absl::string_view column : absl::StrSplit(written, ", ")) {
    const std::vector<std::string> words = absl::StrSplit(column, ' ');
    columns.push_back({words.size() > 1 ? words[0] : "", TypeOf(words.back(), element)});
  }
  if (columns.size() == 1) function->column = columns[0].name;
  function->result = columns.size() == 1 ? columns[0].type : AnonymousRecordType(columns);
}

// Parses "text", "node text" or "days int4 = 0".
void AddArgument(absl::string_view written, TypeId element, Function* function) {
  const std::vector<absl::string_view> words = absl::StrSplit(written, ' ');
  function->arguments.push_back(TypeOf(words[words.size() == 1 ? 0 : 1], element));
  if (words.size() == 1) return;
  function->parameters.push_back({.name = std::string(words[0])});
  if (words.size() > 2)
    function->parameters.back().default_text =
        std::string(words.back() == "''" ? "" : words.back());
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
  function.polymorphic =
      absl::StrContains(arguments, "anyelement") || absl::StrContains(arguments, "anyarray");
  for (const absl::string_view argument : absl::StrSplit(arguments, ", ", absl::SkipEmpty())) {
    AddArgument(argument, element, &function);
  }
  SetResult(signature.substr(close + 2), element, &function);
  function.body = entry.body;
  function.index = entry.index;
  function.since =
      element == TypeId::kRange ? std::max(entry.since, SinceOf(element)) : entry.since;
  function.traits = entry.traits | (function.waits() ? kVolatile : 0U);
  function.strict = !function.Has(kTakesNulls) && !function.is_aggregate() && !function.is_window();
  if (function.Has(kStable)) function.volatility = Volatility::kStable;
  if (function.Has(kVolatile)) function.volatility = Volatility::kVolatile;
  for (const Type& argument : function.arguments) {
    if (function.Has(kWritesText))
      function.volatility = std::max(function.volatility, TextVolatility(argument));
  }
  function.is_operator = IsOperatorName(function.name);
  return function;
}

}  // namespace

absl::Span<const TypeId> ElementTypes() {
  static const std::vector<TypeId>& kElementTypes = *[] {
    auto* const types = new std::vector<TypeId>;
    for (const TypeRecord* record : AllTypeRecords()) {
      if (record->id != TypeId::kUnknown && record->id != TypeId::kVoid)
        types->push_back(record->id);
    }
    return types;
  }();
  return kElementTypes;
}

std::vector<Function> FunctionsOf(const FunctionEntry& entry) {
  const absl::string_view signature = entry.signature;
  const auto names = [&](char placeholder) {
    for (size_t at = signature.find(placeholder); at != signature.npos;
         at = signature.find(placeholder, at + 1)) {
      if (absl::StrContains("( ", signature[at - 1])) return true;
    }
    return false;
  };
  const auto optional = absl::c_count_if(signature.substr(signature.find('(')),
                                         [](char c) { return c == '?' || c == '='; });
  std::vector<Function> functions;
  const auto add = [&](TypeId element) {
    functions.push_back(FunctionOf(entry, element));
    for (int i = 0; i < optional; ++i) {
      functions.push_back(functions.back());
      functions.back().arguments.pop_back();
      if (!functions.back().parameters.empty()) functions.back().parameters.pop_back();
    }
  };
  const bool all = names('T'), no_text = names('V'), ranges = names('R') || names('M');
  for (const TypeId element : ElementTypes()) {
    const bool is_string = IsCollatable({element});
    if (all || (no_text && !is_string) || (ranges && IsRange(element))) add(element);
  }
  if (functions.empty()) add(TypeId::kUnknown);
  return functions;
}

bool Overloads::are_aggregates() const {
  if (!functions.empty()) return functions[0]->is_aggregate();
  return !routines.empty() && routines[0]->form == Routine::Form::kAggregate;
}

bool Overloads::return_sets() const {
  if (!functions.empty()) return functions[0]->returns_set;
  return !routines.empty() && routines[0]->returns_set;
}

bool Overloads::are_mixed() const {
  return std::ranges::any_of(routines, [this](const Routine* routine) {
    return are_windows() || routine->returns_set != return_sets() ||
           (routine->form == Routine::Form::kAggregate) != are_aggregates();
  });
}

std::string QualifiedName(const Function& function) {
  if (function.schema == "pg_catalog") return function.name;
  return absl::StrCat(function.schema, ".", function.name);
}

}  // namespace sql
