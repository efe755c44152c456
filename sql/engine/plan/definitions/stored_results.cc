#include "sql/engine/plan/definitions/stored_results.h"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Searches users' routines, and all that they name, for calls of corrected functions. A body is
// bound only when it runs, so the search goes by its words, and may find more than there is.
class CorrectedCallSearch {
 public:
  explicit CorrectedCallSearch(const Catalog* catalog) : catalog_(*catalog) {}

  // Adds a table, or a domain, and one of its definitions.
  void AddUser(const Table& table, const Definition& definition) {
    for (const Column& column : table.columns) AddType(column.type);
    AddText(ShownText({.catalog = &catalog_}, &table, definition));
    for (const Dependency& use : definition.uses) {
      if (const Routine* const routine = catalog_.FindRoutine(use.object)) AddRoutine(*routine);
    }
    // A cast may be implicit.
    for (const auto* const cast : catalog_.OfKind<CallingObject>(Object::Kind::kCast))
      AddCallee(*cast);
  }

  bool MayHaveFound() const {
    // EXECUTE may run any text.
    if (HasAny({"execute", "hashtext", "hashtextextended", "metaphone", "<<", ">>"})) return true;
    if ((has_address_ || HasAny({"inet", "cidr"})) &&
        HasAny({"||", "quote_literal", "quote_nullable"})) {
      return true;
    }
    // The type `name` has the collation "C".
    const bool may_have_ascii_letters =
        has_collation_ || ResultsOf(catalog_).ascii_letters ||
        HasAny({"collate", "name", "user", "current_user", "session_user", "current_role",
                "current_catalog", "information_schema"});
    return may_have_ascii_letters && HasAny({"lower", "upper", "initcap", "like", "ilike",
                                             "similar", "substring", "regexp_", "~"});
  }

 private:
  bool HasAny(std::initializer_list<const char*> words) const {
    return std::ranges::any_of(words, [this](const char* word) { return words_.contains(word); });
  }

  void AddType(const Type& outer) {
    has_address_ |= AnyNestedType(outer, [](const Type& type) {
      return type.id == TypeId::kInet || type.id == TypeId::kCidr;
    });
    has_collation_ |= AnyNestedType(outer, [](const Type& type) {
      return type.id == TypeId::kName ||
             (type.collation && type.collation->spec().name != "default");
    });
  }

  void AddCallee(const CallingObject& object) {
    AddText(object.function.built_in);
    if (const Routine* const routine = catalog_.FindRoutine(object.function.routine))
      AddRoutine(*routine);
  }

  void AddRoutine(const Routine& routine) {
    if (!searched_.insert(routine.id).second) return;
    for (const Routine::Parameter& parameter : routine.parameters)
      AddType(DeclaredType(catalog_, parameter.type).value_or(kUnknownType));
    AddType(DeclaredType(catalog_, routine.result).value_or(kUnknownType));
    AddText(routine.source);
    ForEachDefinitionOfRoutine(routine, [this](const Definition& each) {
      AddText(ShownText({.catalog = &catalog_}, /*owner=*/nullptr, each));
    });
    for (const Routine::Aggregate* const mode : {&routine.aggregate, &routine.moving}) {
      for (const Routine::Support* const step : {&mode->transition, &mode->final, &mode->inverse}) {
        AddText(step->built_in);
        if (const Routine* const called = catalog_.FindRoutine(step->routine)) AddRoutine(*called);
      }
    }
  }

  // A view's query, a policy and a domain's check run when a routine uses their object.
  void AddTable(const Table& table) {
    if (!searched_.insert(table.id).second) return;
    for (const Column& column : table.columns) AddType(column.type);
    ForEachDefinition(table, [&](DefinitionKind kind, const std::string&, const Definition& each) {
      if (kind == DefinitionKind::kQuery || kind == DefinitionKind::kPolicy ||
          table.kind == Table::Kind::kDomain) {
        AddText(ShownText({.catalog = &catalog_}, &table, each));
      }
    });
  }

  void AddWord(const std::string& word) {
    if (!words_.insert(word).second) return;
    if (word.starts_with("regexp_")) words_.insert("regexp_");
    for (const Function* const function : LibraryOf(&catalog_).Named("pg_catalog", word))
      AddType(function->result);
    const Table* const view = catalog_.FindTable("pg_catalog", word);
    if (view != nullptr) AddTable(*view);
  }

  void AddText(const std::string& text) {
    if (text.empty()) return;
    const std::string lowered = absl::AsciiStrToLower(text);
    const auto ends_word = [](char each) { return each != '_' && !absl::ascii_isalnum(each); };
    for (auto begin = lowered.begin(); begin != lowered.end();) {
      const auto end = std::find_if(begin, lowered.end(), ends_word);
      if (begin != end) AddWord({begin, end});
      begin = std::find_if_not(end, lowered.end(), ends_word);
    }
    // The operators ->> and #>> of JSON are no shifts.
    const std::string signs = absl::StrReplaceAll(lowered, {{"->>", ""}, {"#>>", ""}});
    for (const char* const sign : {"<<", ">>", "||", "~"}) {
      if (absl::StrContains(signs, sign)) words_.insert(sign);
    }
    const auto is_named = [&](const Object& object) {
      const std::string name = absl::AsciiStrToLower(object.name);
      if (std::ranges::none_of(name, ends_word)) return words_.contains(name);
      return absl::StrContains(lowered, absl::StrReplaceAll(name, {{"\"", "\"\""}}));
    };
    for (const Routine* const routine : catalog_.routines()) {
      if (is_named(*routine)) AddRoutine(*routine);
    }
    for (const Table* const table : catalog_.database_objects()) {
      if (is_named(*table)) AddTable(*table);
    }
    for (const auto* const own : catalog_.OfKind<CallingObject>(Object::Kind::kOperator)) {
      if (is_named(*own) && searched_.insert(own->id).second) AddCallee(*own);
    }
  }

  const Catalog& catalog_;
  std::set<ObjectId> searched_;
  std::set<std::string> words_;  // In lower case, with some operators.
  bool has_address_ = false;
  bool has_collation_ = false;
};

// A definition that does not bind counts too.
bool MayCallCorrectedFunction(const Catalog& catalog, const Table& table,
                              const Definition& definition, const ExpressionPlace& place) {
  const auto is_routine = [&catalog](const Dependency& use) {
    return catalog.FindRoutine(use.object) != nullptr ||
           ObjectAs<CallingObject>(catalog.Find(use.object)) != nullptr;
  };
  const absl::StatusOr<syntax::Tree> tree = OpenExpression(catalog, definition);
  Binding binding(catalog, {});
  if (!tree.ok() || !BindDefinition(&binding, *tree, place).ok() ||
      (binding.resolver().traits() & kCorrected) != 0) {
    return true;
  }
  if (std::ranges::none_of(definition.uses, is_routine)) return false;
  CorrectedCallSearch search(&catalog);
  search.AddUser(table, definition);
  return search.MayHaveFound();
}

// Returns an empty text for a definition on which no stored value depends.
std::string DescribeStoredUse(const Table& table, DefinitionKind kind, const std::string& name) {
  if (kind == DefinitionKind::kCheck) return absl::StrCat("constraint \"", name, "\"");
  if (kind == DefinitionKind::kPredicate) return absl::StrCat("index \"", name, "\"");
  if (kind != DefinitionKind::kGeneration) return "";
  const auto column = std::ranges::find(table.columns, name, &Column::name);
  if (!column->hidden) return absl::StrCat("column \"", name, "\"");
  const auto place = static_cast<size_t>(column - table.columns.begin());
  for (const Index& index : table.indexes) {
    if (std::ranges::count(index.columns, place, &IndexColumn::column) > 0)
      return absl::StrCat("index \"", index.name, "\"");
  }
  return "the partition key";
}

}  // namespace

std::vector<std::string> DescribeUsersOfResults(const Catalog& catalog,
                                                const DatabaseDefinition& database,
                                                const std::vector<const Table*>& tables,
                                                DatabaseResults other) {
  // With these results, each call that differs between the two gets a corrected function.
  const auto corrected = std::make_shared<DatabaseDefinition>(database);
  SetResults({.ascii_letters = other.ascii_letters || ResultsOf(database).ascii_letters},
             corrected.get());
  const Catalog scoped(*catalog.With(Catalog::kFirstDraft, {{database.id, corrected}}),
                       {.database = database.id});
  std::vector<std::string> users;
  for (const Table* const table : tables) {
    ForEachDefinition(
        *table, [&](DefinitionKind kind, const std::string& name, const Definition& definition) {
          std::string user = DescribeStoredUse(*table, kind, name);
          if (user.empty()) return;
          absl::StrAppend(&user, " of \"", table->name, "\"");
          if (std::ranges::count(users, user) == 0 &&
              MayCallCorrectedFunction(scoped, *table, definition, PlaceOf(*table, kind, name)))
            users.push_back(user);
        });
  }
  return users;
}

}  // namespace sql
