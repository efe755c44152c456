// Resolution: turns a parsed tree into a resolved one (sql/engine/syntax/trees/resolved.h).
//
// The ordinary binder binds the parsed tree, and reports here what it decides. Apply() then writes
// those decisions into the tree. A node may be bound several times, like a WITH query with two
// uses.
#ifndef SQL_ENGINE_PLAN_BIND_RESOLUTION_H_
#define SQL_ENGINE_PLAN_BIND_RESOLUTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/syntax/trees/resolved.h"

namespace sql {

class Binding;

class Resolution {
 public:
  // Numbers the nodes of `tree`, which must outlive this object.
  explicit Resolution(syntax::Tree* tree, const DefinitionSource& source = {});

  // See DefinitionSource::level.
  runtime::Level level() const { return level_; }
  bool has_former_types() const { return has_former_types_; }

  // Records that `node` was bound in `scope`. Returns `value`, marked so that NoteCast() knows it.
  ExpressionPtr NoteValue(const syntax::Expression& node, const Scope& scope,
                          const ExpressionPtr& value);
  void NoteCast(const Expression& operand, const Type& to, CastContext context);
  void NoteStar(const syntax::Expression& star, const Binding& binding,
                const std::vector<Scope::Column>& columns);
  // `scope` has the names that the item makes visible.
  void NoteRange(const syntax::FromItem& item, const Scope& scope);
  // Records a pair of USING columns of the join whose left input is `input`.
  void NoteJoinColumn(const syntax::FromItem& input, size_t place, const Scope::Column& left,
                      const Scope::Column& right);
  void NoteRoutine(const syntax::FunctionCall& call, const Routine& routine) {
    routines_.emplace_back(&call, &routine);
  }
  // Records which operator a node means at one place of its `operators`.
  void NoteOperator(const syntax::OperatorIds& operators, size_t place, const UserOperator& own);
  // Records that an item of an IN list has a comparison of its own, which the tree then spells out.
  void NoteOwnComparison(const syntax::Expression& item) {
    values_[item.serial].own_comparison = true;
  }
  // Records the use of an operator or a cast, and of its routine.
  void NoteCalling(const CallingObject& object);
  // Records that `written`, a ColumnName or a Field, means a call. The call for a Field lacks its
  // argument. Returns the call to bind, which is the same each time.
  std::shared_ptr<syntax::FunctionCall> NoteCall(const void* written,
                                                 std::shared_ptr<syntax::FunctionCall> call);
  // Records that a call means a field of its argument.
  void NoteField(const syntax::FunctionCall& call) { fields_.push_back(&call); }
  // Records that a name means a parameter of the routine whose body is resolved.
  void NoteVariable(const syntax::VariableUse& use) { variables_.push_back(&use); }
  // Records that a GROUP BY is valid only because the table has its primary key.
  void NotePrimaryKey(const Table& table) { uses_.push_back({table.id, {}, true}); }

  // Records the use of a WITH query, and returns whether it is the first.
  bool NoteUse(const syntax::CommonTable& table) { return used_.insert(table.position).second; }

  // Resolves the tree and encodes it. `table` is as for StoreTree().
  absl::StatusOr<Definition> Apply(const DefinitionSource& source, const Table* table,
                                   Binding* binding);

 private:
  class Rewriter;

  struct ExpandedColumn {
    syntax::RangeColumn column;
    Type type;
  };
  struct ValueNote {
    std::optional<Type> type = {};  // Unset unless the node was bound as a value.
    std::string name = {};          // Its name as an output.
    std::optional<syntax::ColumnKey> key = {};
    std::optional<std::vector<ExpandedColumn>> star = {};
    // The conversion that the parent applied. An operand of several comparisons may have several.
    std::optional<Type> cast = {};
    CastContext context = CastContext::kImplicit;
    bool casts_differ = false;
    bool own_comparison = false;
  };
  struct RangeNote {
    const Table* relation = nullptr;
    std::vector<syntax::RangeColumn> columns = {};
    // Those of the join that has this item as its left input.
    std::vector<syntax::RangeColumn> left_keys = {};
    std::vector<syntax::ColumnKey> right_keys = {};
  };

  // Returns what NoteCall() has recorded for the node, or null.
  std::shared_ptr<syntax::FunctionCall> CallFor(const void* written) const;

  syntax::Tree& tree_;
  const runtime::Level level_;
  const bool has_former_types_;
  std::vector<ValueNote> values_;  // By Expression::serial.
  std::vector<RangeNote> ranges_;  // By FromItem::range.
  std::vector<Dependency> uses_;   // Those that the tree and the catalog do not show.
  std::vector<std::pair<const syntax::FunctionCall*, const Routine*>> routines_;
  std::vector<std::pair<const syntax::OperatorIds*, std::vector<uint64_t>>> operators_;
  std::vector<const syntax::VariableUse*> variables_;
  std::set<int> used_;  // The positions of WITH queries.
  std::vector<std::pair<const void*, std::shared_ptr<syntax::FunctionCall>>> calls_;
  std::vector<const syntax::FunctionCall*> fields_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_RESOLUTION_H_
