#include "sql/engine/plan/write/routine_reach.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/functions/objects/stored_tree.h"
#include "sql/engine/expression/setting_calls.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql {
namespace {

using syntax::Lexeme;

// No statement can use a table or a cursor without one of these words, or FROM.
constexpr const char* kStatementWords[] = {
    "alter", "call",   "copy",  "create", "discard", "do",    "drop",     "execute",
    "fetch", "insert", "merge", "move",   "refresh", "table", "truncate", "update"};
// A statement that changes rows has one of these words. So has FOR UPDATE.
constexpr const char* kChangingWords[] = {"delete", "execute", "insert", "merge", "update"};
// These count only as the first word of a statement, because columns may have such names.
constexpr const char* kCommandWords[] = {"alter",   "analyze", "call",    "cluster",  "comment",
                                         "copy",    "create",  "discard", "do",       "drop",
                                         "grant",   "listen",  "lock",    "notify",   "reassign",
                                         "refresh", "reindex", "revoke",  "truncate", "unlisten"};
constexpr const char* kWordsBeforeStatement[] = {"begin", "else", "loop", "then"};
// The arguments of these functions may be separated by FROM.
constexpr std::string_view kFunctionsWithFrom[] = {"extract", "overlay", "substring", "trim"};

class ReachFinder final : private syntax::TreeVisitor {
 public:
  explicit ReachFinder(Binding* binding) : binding_(*binding) {}

  RoutineReach Find(const Routine& first) {
    Open(&first);
    while (!open_.empty() || !definitions_.empty()) {
      if (open_.empty()) {
        for (const Definition* const definition : std::exchange(definitions_, {}))
          Read(*definition);
        continue;
      }
      const Routine& routine = *open_.back();
      open_.pop_back();
      if (!IsReadable(routine)) reach_.outside = reach_.sequences = reach_.varies = true;
      const bool is_volatile = routine.volatility == Routine::Volatility::kVolatile;
      reach_.varies |= is_volatile;
      reach_.names_writer |= is_volatile;
      const bool has_body = !routine.source.empty() || routine.statements.has_value();
      reach_.writes |= is_volatile && (!has_body || !KeepsSearchPath(routine));
      ForEachDefinitionOfRoutine(routine,
                                 [this](const Definition& one) { definitions_.push_back(&one); });
      Read(routine.source);
      OpenOperatorsAndCasts(routine.source);
    }
    return reach_;
  }

 private:
  void Open(const Routine* routine) {
    if (seen_.insert(routine->id).second) open_.push_back(routine);
  }

  void Open(const Callee& callee) {
    const Catalog& catalog = binding_.catalog();
    if (const Routine* const routine = catalog.FindRoutine(callee.routine)) Open(routine);
    if (!callee.built_in.empty()) NoteCall({"pg_catalog", callee.built_in});
  }

  // A text may use any cast, and the operators behind IN, LIKE and so on, without naming them.
  void OpenOperatorsAndCasts(const std::string& text) {
    const Catalog& catalog = binding_.catalog();
    for (const auto* const cast : catalog.OfKind<UserCast>(Object::Kind::kCast))
      Open(cast->function);
    for (const auto* const own : catalog.OfKind<UserOperator>(Object::Kind::kOperator)) {
      if (own->name.find_first_not_of("<=>!~*") == std::string::npos ||
          text.find(own->name) != std::string::npos)
        Open(own->function);
    }
  }

  // A query runs the definition of a view, and the policies of a table. `relation` may be null.
  void Open(const Table* relation) {
    if (relation == nullptr || !seen_.insert(relation->id).second) return;
    if (relation->view && !relation->is_materialized_view())
      definitions_.push_back(&relation->view->query);
    if (!relation->row_security.enabled) return;
    for (const Policy& policy : relation->row_security.policies) {
      if (!policy.visible.empty()) definitions_.push_back(&policy.visible);
    }
  }

  void Read(const Definition& definition) {
    const Catalog& catalog = binding_.catalog();
    for (const Dependency& use : definition.uses) {
      if (const Routine* const routine = catalog.FindRoutine(use.object)) Open(routine);
      if (const auto* const own = ObjectAs<CallingObject>(catalog.Find(use.object)))
        Open(own->function);
      Open(catalog.FindTable(use.object));
    }
    absl::StatusOr<syntax::Tree> tree = OpenTree(catalog, definition);
    reach_.writes |= !tree.ok() || tree->change != nullptr;
    if (tree.ok()) return syntax::Walk(&*tree, this);
    reach_.sequences = reach_.varies = true;
  }

  using TreeVisitor::Visit;
  void Visit(syntax::ExpressionPtr* expression) override {
    const auto* const call = std::get_if<syntax::FunctionCall>(&(*expression)->node);
    if (call != nullptr && call->routine == 0) NoteCall(call->name);
  }
  void Visit(syntax::Select* query) override {
    const auto changes = [](const syntax::CommonTable& one) { return one.change != nullptr; };
    reach_.writes |= query->locking != syntax::Select::Locking::kNone ||
                     std::ranges::any_of(query->with, changes);
  }

  // Whether the text of the body names all that the routine calls, along the caller's search path.
  bool IsReadable(const Routine& routine) const {
    const auto has_default = [](const Routine::Parameter& one) {
      return !one.default_value.empty();
    };
    return !routine.source.empty() && std::ranges::none_of(routine.parameters, has_default) &&
           KeepsSearchPath(routine);
  }

  bool KeepsSearchPath(const Routine& routine) const {
    for (const auto& [name, value] : routine.settings) {
      if (name != "search_path") continue;
      const std::vector<std::string> schemas =
          absl::StrSplit(value, absl::ByAnyChar(", \"'"), absl::SkipEmpty());
      for (const std::string& schema : schemas) {
        if (schema != "pg_temp" &&
            std::ranges::count(binding_.catalog().lookup_path(), schema) == 0)
          return false;
      }
    }
    return true;
  }

  void Read(std::string_view text) {
    std::vector<std::string> name;    // The parts of the name that has just been read.
    std::vector<std::string> within;  // For each open parenthesis, the word before it.
    for (Lexeme last; !text.empty();) {
      const Lexeme next = syntax::FirstLexeme(text, last);
      text.remove_prefix(next.text.size());
      if (next.kind == Lexeme::Kind::kBlank) continue;
      const bool goes_on = last.text == "." && !name.empty();
      if (next.kind == Lexeme::Kind::kWord || next.kind == Lexeme::Kind::kQuotedName) {
        if (!goes_on) name.clear();
        name.push_back(NameOf(next));
        if (!goes_on) NoteWord(next, last, within.empty() ? std::string_view() : within.back());
        // The name of a relation comes after FROM or after the first word of its statement.
        if (reach_.outside)
          Open(binding_.catalog().FindTable(goes_on ? name[name.size() - 2] : "", name.back()));
        // A function of a row may be called like its field.
        if (goes_on) NoteCall({name.back()});
      } else if (next.text != ".") {
        if (next.text == "(" && !name.empty()) NoteCall(name);
        if (next.text == "(") within.push_back(name.empty() ? "" : name.back());
        if (next.text == ")" && !within.empty()) within.pop_back();
        name.clear();
      }
      last = next;
    }
  }

  static std::string NameOf(const Lexeme& lexeme) {
    const std::string text(lexeme.text);
    if (lexeme.kind == Lexeme::Kind::kWord) return absl::AsciiStrToLower(text);
    return absl::StrReplaceAll(text, {{"\"\"", "\""}, {"\"", ""}});
  }

  // `function` is the one among whose arguments the word stands.
  void NoteWord(const Lexeme& word, const Lexeme& last, std::string_view function) {
    const auto is_word = [&word](const char* one) { return word.IsWord(one); };
    reach_.outside |= std::ranges::any_of(kStatementWords, is_word) ||
                      (word.IsWord("from") && !last.IsWord("distinct") &&
                       std::ranges::count(kFunctionsWithFrom, function) == 0);
    if (word.IsWord("execute")) reach_.sequences = reach_.settings = reach_.varies = true;
    const auto is_last = [&last](const char* one) { return last.IsWord(one); };
    const bool is_first = last.text.empty() || last.text == ";" ||
                          std::ranges::any_of(kWordsBeforeStatement, is_last);
    reach_.settings |= is_first && (word.IsWord("set") || word.IsWord("reset"));
    reach_.writes |= std::ranges::any_of(kChangingWords, is_word) ||
                     (is_first && std::ranges::any_of(kCommandWords, is_word)) ||
                     (word.IsWord("share") && (last.IsWord("for") || last.IsWord("key")));
  }

  void NoteCall(const std::vector<std::string>& name) {
    const absl::StatusOr<Overloads> found = binding_.resolver().FindFunctions(name, -1);
    if (!found.ok()) return;
    for (const Routine* const routine : found->routines) Open(routine);
    for (const Function* const function : found->functions) {
      reach_.settings |= ChangesSetting(*function);
      reach_.writes |= function->routine == nullptr && DoesMoreThanRead(*function);
      reach_.names_writer |= function->Has(kWritesRows);
      reach_.varies |= function->volatility == Volatility::kVolatile;
    }
    if (std::ranges::none_of(found->functions, &Function::waits)) return;
    reach_.outside = true;
    reach_.sequences |= IsSequenceFunction(name.back());
  }

  Binding& binding_;
  std::set<ObjectId> seen_;
  std::vector<const Routine*> open_;
  std::vector<const Definition*> definitions_;  // Like `open_`, these are still to be read.
  RoutineReach reach_;
};

}  // namespace

RoutineReach ReachOf(const Routine& routine, Binding* binding) {
  return ReachFinder(binding).Find(routine);
}

bool IsSequenceFunction(std::string_view name) {
  return name == "nextval" || name == "currval" || name == "lastval" || name == "setval";
}

bool DoesMoreThanRead(const Function& function) {
  return (function.traits & (kWritesRows | kLastingEffect | kUnrepeatable)) != 0 ||
         (function.Has(kInTransaction) && !function.Has(kReadsRows)) || function.name == "nextval";
}

}  // namespace sql
