// EXPLAIN: formats a plan in PostgreSQL's style, with each step's details below its title.
#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/expression/functions/object_text.h"
#include "sql/plan/optimize/partition_scan.h"
#include "sql/plan/planner.h"
#include "sql/plan/system_view.h"

namespace sql {
namespace {

std::string NameOf(const Table& table) {
  return table.schema == "public" ? table.name : absl::StrCat(table.schema, ".", table.name);
}

const char* NameOf(JoinKind kind) {
  switch (kind) {
    case JoinKind::kInner:
      return "";
    case JoinKind::kLeft:
      return " Left";
    case JoinKind::kRight:
      return " Right";
    case JoinKind::kFull:
      return " Full";
    case JoinKind::kSemi:
      return " Semi";
    case JoinKind::kAnti:
      return " Anti";
    case JoinKind::kNullAnti:
      break;
  }
  return " Null-Aware Anti";
}

// Writes one step: its title, its details, then the steps below it.
class Explainer {
 public:
  Explainer(const PlannedStatement* statement, std::vector<std::string>* lines,
            const StepNote& note, const Evaluation* in)
      : statement_(*statement),
        catalog_(*statement->catalog),
        lines_(*lines),
        note_(note),
        in_(*in) {}

  void Add(const PlanPtr& plan, std::string_view role = {}) {
    const size_t indent = indent_;
    title_ = lines_.size();
    lines_.push_back(
        absl::StrCat(std::string(indent, ' '), depth_ == 0 ? "" : "->  ", std::string(role)));
    indent_ += depth_ == 0 ? 2 : 6;
    ++depth_;
    const size_t title = title_;
    const size_t outer_subplans = subplans_.size();
    std::visit(*this, plan->node);
    for (size_t i = outer_subplans; i < subplans_.size(); ++i)
      Add(subplans_[i]->plan->query, absl::StrCat("SubPlan ", subplans_[i]->number + 1, ": "));
    subplans_.resize(outer_subplans);
    absl::StrAppend(&lines_[title],
                    note_ == nullptr
                        ? absl::StrCat("  (rows=", static_cast<int64_t>(plan->rows), ")")
                        : note_(*plan));
    --depth_;
    indent_ = indent;
  }

  void AddOnce(const CommonTablePlan& plan) {
    if (shown_.insert(plan.table).second) Add(plan.query, "Once: ");
  }

  void operator()(const ValuesPlan& plan) {
    Title(plan.rows.size() == 1 && plan.rows[0].empty() ? "Result" : "Values Scan");
    for (const std::vector<ExpressionPtr>& row : plan.rows) NoteSubplans(row);
  }
  void operator()(const ScanPlan& plan) {
    if (plan.index != nullptr) return AddScan(plan);
    Title(plan.table != nullptr ? "Hashed System View" : "Hashed CTE Scan");
    Detail("Filter", Text(plan.hashed->condition));
    if (plan.hashed->lookup != nullptr) {
      Detail("Hashed", absl::StrCat("after run ", plan.hashed->after_runs));
      Add(plan.hashed->lookup);
    }
    Add(plan.hashed->all);
  }
  void operator()(const SystemViewPlan& plan) {
    Title(absl::StrCat("System View Scan on ", NameOf(*plan.view)));
    if (plan.lookup == nullptr) return;
    Detail("Lookup", absl::StrCat(plan.lookup->column, plan.keys_in_array ? " = ANY (" : " IN (",
                                  Join(plan.keys), ")"));
  }
  void operator()(const FunctionScanPlan& plan) {
    Title(absl::StrCat("Function Scan on ", plan.function->name));
    Detail("Function Call", absl::StrCat(plan.function->name, "(", Join(plan.arguments), ")"));
  }
  void operator()(const FilterPlan& plan) {
    Title("Filter");
    Detail("Filter", Text(plan.condition));
    Add(plan.input);
  }
  void operator()(const ProjectPlan& plan) {
    Title("Project");
    Detail(plan.appends ? "Append" : "Output", Join(plan.expressions));
    Add(plan.input);
  }
  void operator()(const SortPlan& plan) {
    Title(plan.limit == nullptr ? "Sort" : "Top-N Sort");
    Detail("Sort Key", Join(plan.keys));
    Add(plan.input);
  }
  void operator()(const LimitPlan& plan) {
    Title("Limit");
    if (plan.count != nullptr) Detail("Count", Text(plan.count));
    if (plan.offset != nullptr) Detail("Offset", Text(plan.offset));
    Add(plan.input);
  }
  void operator()(const LockRowsPlan& plan) {
    Title(plan.wait == LockRowsPlan::Wait::kSkip ? "LockRows Skip Locked" : "LockRows");
    Add(plan.input);
  }
  void operator()(const DistinctPlan& plan) {
    Title("Unique");
    Detail("Key", Join(plan.keys));
    Add(plan.input);
  }
  void operator()(const AggregatePlan& plan) {
    Title(plan.groups.empty() ? "Aggregate" : plan.sorted ? "GroupAggregate" : "HashAggregate");
    if (!plan.groups.empty()) Detail("Group Key", Join(plan.groups));
    std::vector<std::string> calls;
    for (const AggregateCallPlan& call : plan.aggregates) calls.push_back(TextOf(call));
    if (!calls.empty()) Detail("Aggregates", absl::StrJoin(calls, ", "));
    if (plan.at_shards) Detail("At Shards", "partial sums");
    Add(plan.input);
  }
  void operator()(const WindowPlan& plan) {
    Title("WindowAgg");
    for (const WindowCallPlan& call : plan.calls) {
      std::vector<std::string> over;
      if (!call.partition_by.empty())
        over.push_back(absl::StrCat("PARTITION BY ", Join(call.partition_by)));
      if (!call.order_by.empty()) over.push_back(absl::StrCat("ORDER BY ", Join(call.order_by)));
      Detail("Call", absl::StrCat(call.function->name, "(", Join(call.arguments), ") OVER (",
                                  absl::StrJoin(over, " "), ")"));
    }
    Add(plan.input);
  }
  void operator()(const AppendPlan& plan) {
    Title("Append");
    for (const PlanPtr& input : plan.inputs) Add(input);
  }
  void operator()(const SetOperationPlan& plan) {
    Title(absl::StrCat(plan.except ? "Except" : "Intersect", plan.all ? " All" : ""));
    Add(plan.left);
    Add(plan.right);
  }
  void operator()(const HashJoinPlan& plan) {
    Title(absl::StrCat("Hash", NameOf(plan.kind), " Join"));
    AddKeys(plan.left_keys, plan.right_keys, "Hash Cond");
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right, "Hash of ");
  }
  void operator()(const MergeJoinPlan& plan) {
    Title(absl::StrCat("Merge", NameOf(plan.kind), " Join"));
    AddKeys(plan.left_keys, plan.right_keys, "Merge Cond");
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right);
  }
  void operator()(const NestedLoopPlan& plan) {
    Title(absl::StrCat("Nested Loop", NameOf(plan.kind), " Join"));
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right);
  }
  void operator()(const LookupJoinPlan& plan) {
    Title(absl::StrCat("Lookup", NameOf(plan.kind), " Join"));
    AddCondition(plan.condition);
    Add(plan.left);
    // The lookups have no plan node, but are shown as a child scan.
    lines_.push_back(absl::StrCat(std::string(indent_, ' '), "->  "));
    title_ = lines_.size() - 1;
    indent_ += 6;
    AddScan(plan.right);
    indent_ -= 6;
  }
  void operator()(const SubqueryPlan& plan) {
    Title(plan.kind == SubqueryPlan::Kind::kExists  ? "Exists"
          : plan.kind == SubqueryPlan::Kind::kArray ? "Array Subquery"
                                                    : "Subquery");
    AddArguments(plan.arguments);
    Add(plan.input);
    Add(plan.subquery, plan.arguments.empty() ? "Once: " : "For each row: ");
  }
  void operator()(const LateralJoinPlan& plan) {
    Title(absl::StrCat("Lateral", NameOf(plan.kind), " Join"));
    AddCondition(plan.condition);
    AddArguments(plan.arguments);
    Add(plan.input);
    Add(plan.subquery, "For each row: ");
  }
  void operator()(const RecursionPlan& plan) {
    Title(plan.distinct ? "Recursive Union" : "Recursive Union All");
    Add(plan.first);
    Add(plan.next, "Again and again: ");
  }
  void operator()(const WorkingTablePlan& plan) {
    const auto is_read = [&plan](const auto& table) { return table.first == plan.table; };
    const bool transition = std::ranges::any_of(statement_.transition_tables, is_read);
    Title(transition ? "Named Tuplestore Scan" : "Scan of what was found last");
  }
  void operator()(const CommonTablePlan& plan) {
    Title("CTE Scan");
    if (plan.query != nullptr) AddOnce(plan);
  }
  void operator()(const WithPlan& plan) {
    Title("With");
    for (const CommonTablePlan& query : plan.queries) AddOnce(query);
    Add(plan.input);
  }
  void operator()(const InsertPlan& plan) {
    Title(absl::StrCat("Insert on ", NameOf(*plan.table)));
    if (plan.conflict.has_value()) {
      Detail("Conflict Resolution", plan.conflict->update.empty() ? "NOTHING" : "UPDATE");
      if (plan.conflict->index != nullptr)
        Detail("Conflict Arbiter Index", plan.conflict->index->name);
      NoteSubplans({plan.conflict->condition});
      NoteSubplans(plan.conflict->update);
    }
    NoteSubplans(plan.returning);
    Add(plan.input);
  }
  void operator()(const UpdatePlan& plan) {
    Title(absl::StrCat("Update on ", NameOf(*plan.table)));
    std::vector<std::string> assignments;
    for (size_t i = 0; i < plan.columns.size(); ++i) {
      assignments.push_back(
          absl::StrCat(plan.table->columns[plan.columns[i]].name, " = ", Text(plan.values[i])));
    }
    Detail("Set", absl::StrJoin(assignments, ", "));
    NoteSubplans(plan.returning);
    Add(plan.input);
  }
  void operator()(const DeletePlan& plan) {
    Title(absl::StrCat("Delete on ", NameOf(*plan.table)));
    NoteSubplans(plan.returning);
    Add(plan.input);
  }

 private:
  void Title(const std::string& text) { lines_[title_] += text; }
  void Detail(const char* name, const std::string& text) {
    lines_.push_back(absl::StrCat(std::string(indent_, ' '), name, ": ", text));
  }

  // Formats an expression, and notes its subqueries for the end of the step.
  std::string Text(const ExpressionPtr& expression) {
    AnyPart(*expression, [&](const Expression& part) {
      const auto* const subquery = std::get_if<SubqueryExpression>(&part.node);
      if (subquery != nullptr && subplans_shown_.insert(subquery->number).second)
        subplans_.push_back(subquery);
      return false;
    });
    return ToText(*expression);
  }
  void NoteSubplans(const std::vector<ExpressionPtr>& expressions) {
    for (const ExpressionPtr& expression : expressions) {
      if (expression != nullptr && HasSubquery(expression)) Text(expression);
    }
  }

  std::string Join(const std::vector<ExpressionPtr>& expressions) {
    return absl::StrJoin(expressions, ", ",
                         [this](std::string* out, const ExpressionPtr& expression) {
                           absl::StrAppend(out, Text(expression));
                         });
  }

  std::string Join(const std::vector<SortKey>& keys) {
    return absl::StrJoin(keys, ", ", [this](std::string* out, const SortKey& key) {
      absl::StrAppend(out, Text(key.expression), key.order.descending ? " DESC" : "");
      if (key.order.nulls_first != key.order.descending)
        absl::StrAppend(out, key.order.nulls_first ? " NULLS FIRST" : " NULLS LAST");
    });
  }

  std::string SearchText(const KeySpan::Search& search, const KeySpan& span, const ScanPlan& scan) {
    if (search.test == nullptr) {
      return absl::StrJoin(search.parts, search.any ? " or " : " and ",
                           [&](std::string* out, const KeySpan::Search& part) {
                             const std::string text = SearchText(part, span, scan);
                             out->append(part.test == nullptr ? "(" + text + ")" : text);
                           });
    }
    std::string left =
        IndexColumnLabel(catalog_, *scan.table, scan.index->columns[search.column].column);
    std::string right = Text(span.prefix[search.value]);
    if (search.any) right = absl::StrCat("ANY (", right, ")");
    if (!search.column_first) std::swap(left, right);
    return absl::StrCat(left, " ", search.test->name, " ", right);
  }

  // Formats a span, for example "a = 1 and b >= 2 and b < 5".
  std::string SpanText(const KeySpan& span, const ScanPlan& scan) {
    std::vector<std::string> terms;
    const auto name = [&](size_t place) {
      return IndexColumnLabel(catalog_, *scan.table, scan.index->columns[place].column);
    };
    if (span.search) return SearchText(*span.search, span, scan);
    for (size_t i = 0; i < span.prefix.size(); ++i) {
      const bool array = std::find(span.arrays.begin(), span.arrays.end(), i) != span.arrays.end();
      const std::string value = Text(span.prefix[i]);
      terms.push_back(
          absl::StrCat(name(i), " = ", array ? absl::StrCat("ANY (", value, ")") : value));
    }
    const auto add = [&](const std::optional<KeySpan::Bound>& bound, const char* comparison) {
      if (!bound.has_value()) return;
      terms.push_back(absl::StrCat(name(span.prefix.size()), " ", comparison,
                                   bound->inclusive ? "= " : " ", Text(bound->value)));
    };
    if (span.low && scan.index->columns[span.prefix.size()].by_extent) {
      terms.push_back(absl::StrCat(name(span.prefix.size()), " overlaps ", Text(span.low->value)));
      return absl::StrJoin(terms, " and ");
    }
    add(span.low, ">");
    add(span.high, "<");
    return absl::StrJoin(terms, " and ");
  }

  void AddPartitions(const ScanPlan& plan) {
    const PartitionScan& partitions = *plan.partitions;
    const std::vector<size_t> leaves = partitions.Leaves(in_);
    const std::vector<std::vector<size_t>> chains = partitions.Chains(leaves);
    Title(absl::StrCat(chains.size() > 1 ? "Merge " : "", "Append on ", NameOf(*plan.table)));
    AddArguments(plan.keys);
    Detail("Partitions", absl::StrCat(leaves.size(), " of ", partitions.tree().leaves().size()));
    for (const std::vector<size_t>& chain : chains) {
      for (const size_t leaf : chain) {
        const absl::StatusOr<const LeafScan*> scan = partitions.PlanOf(plan, leaf);
        if (!scan.ok()) return Detail("Error", std::string(scan.status().message()));
        Add((*scan)->plan);
      }
    }
  }

  void AddScan(const ScanPlan& plan) {
    if (plan.partitions != nullptr) return AddPartitions(plan);
    const bool all = plan.spans.empty() && plan.index == &plan.table->primary();
    Title(all ? absl::StrCat("Seq Scan on ", NameOf(*plan.table))
              : absl::StrCat("Index Scan using ", plan.index->name, " on ", NameOf(*plan.table)));
    if (plan.backward) Title(" Backward");
    AddArguments(plan.keys);
    for (size_t i = 0; i < plan.spans.size() && i < kSpansShown; ++i)
      Detail(i == 0 ? "Index Cond" : "        or", SpanText(plan.spans[i], plan));
    if (plan.spans.size() > kSpansShown)
      Detail("        or", absl::StrCat(plan.spans.size() - kSpansShown, " more"));
    if (plan.filter != nullptr)
      Detail(plan.filter_at_shards ? "Filter at Shards" : "Filter", Text(plan.filter));
    if (plan.hashed != nullptr)
      Detail("Hashed", absl::StrCat("after run ", plan.hashed->after_runs));
    if (plan.limit != nullptr) Detail("Limit", Text(plan.limit));
    if (plan.lock == RowLock::kExclusive || plan.lock == RowLock::kDelete)
      Detail("Lock", "exclusive");
  }

  void AddKeys(const std::vector<ExpressionPtr>& left, const std::vector<ExpressionPtr>& right,
               const char* name) {
    std::vector<std::string> terms;
    terms.reserve(left.size());
    for (size_t i = 0; i < left.size(); ++i)
      terms.push_back(absl::StrCat(Text(left[i]), " = ", Text(right[i])));
    Detail(name, absl::StrJoin(terms, " and "));
  }
  void AddCondition(const ExpressionPtr& condition) {
    if (condition != nullptr) Detail("Join Filter", Text(condition));
  }
  void AddArguments(const std::vector<SubqueryArgument>& arguments) {
    if (arguments.empty()) return;
    std::vector<std::string> terms;
    for (const SubqueryArgument& argument : arguments) {
      terms.push_back(absl::StrCat(
          ToText(*MakeExpression(argument.value->type, VariableRef{argument.variable})), " = ",
          Text(argument.value)));
    }
    Detail("Arguments", absl::StrJoin(terms, ", "));
  }
  std::string TextOf(const AggregateCallPlan& call) {
    std::string text =
        absl::StrCat(call.aggregate->name, "(", call.distinct ? "DISTINCT " : "",
                     call.aggregate->arguments.empty() ? "*" : Join(call.arguments),
                     call.order.empty() ? "" : absl::StrCat(" ORDER BY ", Join(call.order)), ")");
    if (call.filter != nullptr) absl::StrAppend(&text, " FILTER (WHERE ", Text(call.filter), ")");
    return text;
  }

  static constexpr size_t kSpansShown = 5;

  const PlannedStatement& statement_;
  const Catalog& catalog_;
  std::vector<std::string>& lines_;
  const StepNote& note_;
  const Evaluation& in_;
  std::set<size_t> shown_;  // The materialized queries that have been written.
  std::set<size_t> subplans_shown_;
  std::vector<const SubqueryExpression*> subplans_;  // The open steps still have to write these.
  size_t title_ = 0;                                 // The line of the step that is being written.
  size_t indent_ = 0;
  size_t depth_ = 0;
};

}  // namespace

std::vector<std::string> Explain(const PlannedStatement& statement, const StepNote& note,
                                 const Evaluation& in) {
  std::vector<std::string> lines;
  Explainer explainer(&statement, &lines, note, &in);
  explainer.Add(statement.plan);
  for (const CommonTablePlan& change : statement.changes) explainer.AddOnce(change);
  return lines;
}

}  // namespace sql
