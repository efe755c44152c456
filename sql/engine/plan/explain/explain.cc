#include "sql/engine/plan/explain/explain.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/catalog/layout/buckets.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/plan/optimize/partition_scan.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/print/names.h"

namespace sql {
namespace {

std::string WhenHashed(const HashedScan& hashed) {
  std::string text = absl::StrCat("after run ", hashed.after_runs);
  if (hashed.announced_min < hashed.after_runs)
    absl::StrAppend(&text, ", or for ", hashed.announced_min, " runs at once");
  return text;
}

// Whether the input of an aggregate at the shards is a join, apart from filters and projections.
bool JoinsBelowSums(const Plan& input) {
  if (const auto* const filter = std::get_if<FilterPlan>(&input.node))
    return JoinsBelowSums(*filter->input);
  if (const auto* const project = std::get_if<ProjectPlan>(&input.node))
    return JoinsBelowSums(*project->input);
  return !std::holds_alternative<ScanPlan>(input.node) &&
         !std::holds_alternative<AppendPlan>(input.node);
}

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

// Describes a step, and then the steps below it.
class Explainer {
 public:
  // The top steps become the inputs of `root`.
  Explainer(const PlannedStatement* statement, const Evaluation* in, ExplainedStep* root)
      : statement_(*statement), catalog_(*statement->catalog), in_(*in), step_(root) {}

  // `relationship` is PostgreSQL's word for what the step is to its parent.
  void Add(const PlanPtr& plan, const char* relationship = "Outer", std::string role = {}) {
    ExplainedStep* const parent = Begin(
        {.plan = plan.get(), .role = std::move(role), .number = plan->step, .rows = plan->rows});
    const size_t outer_subplans = subplans_.size();
    std::visit(*this, plan->node);
    if (relationship != nullptr) Fact("Parent Relationship", relationship);
    for (size_t i = outer_subplans; i < subplans_.size(); ++i) {
      const std::string name = absl::StrCat("SubPlan ", subplans_[i]->number + 1);
      const bool hashed = subplans_[i]->plan->kind == SubqueryPlan::Kind::kAny;
      Add(subplans_[i]->plan->query, "SubPlan", name + (hashed ? ": Hash of " : ": "));
      step_->inputs.back().facts.emplace_back("Subplan Name", name);
    }
    subplans_.resize(outer_subplans);
    step_ = parent;
  }

  void AddOnce(const CommonTablePlan& plan) {
    if (shown_.insert(plan.table).second) Add(plan.query, "InitPlan", "Once: ");
  }

  void operator()(const ValuesPlan& plan) {
    Title(plan.rows.size() == 1 && plan.rows[0].empty() ? "Result" : "Values Scan");
    for (const std::vector<ExpressionPtr>& row : plan.rows) NoteSubplans(row);
  }
  void operator()(const ScanPlan& plan) {
    if (plan.index != nullptr) {
      AddScan(plan);
      if (plan.hashed == nullptr) return;
      Add(plan.hashed->all, "Inner", "Hash of ");
      step_->inputs.back().is_fallback = true;
      return;
    }
    Title(plan.table != nullptr ? "Hashed System View" : "Hashed CTE Scan");
    Detail("Filter", Text(plan.hashed->condition, ColumnStyle::kBare));
    if (plan.hashed->lookup != nullptr) {
      Detail("Hashed", WhenHashed(*plan.hashed));
      Add(plan.hashed->lookup);
    }
    Add(plan.hashed->all);
  }
  void operator()(const SystemViewPlan& plan) {
    TitleOn("System View Scan", *plan.view, "System View Scan");
    AddAlias(*plan.view, plan.range);
    if (plan.lookup == nullptr) return;
    Detail("Lookup", absl::StrCat(plan.lookup->column, plan.keys_in_array ? " = ANY (" : " IN (",
                                  Join(plan.keys), ")"));
  }
  void operator()(const FunctionScanPlan& plan) {
    Title(absl::StrCat("Function Scan on ", plan.function->name), "Function Scan");
    Fact("Function Name", plan.function->name);
    Detail("Function Call", absl::StrCat(plan.function->name, "(", Join(plan.arguments), ")"));
  }
  void operator()(const FilterPlan& plan) {
    Title("Filter", "Result");
    Detail("Filter", Text(plan.condition));
    Add(plan.input);
  }
  void operator()(const ProjectPlan& plan) {
    Title("Project", "Result");
    List(plan.appends ? "Append" : "Output", Texts(plan.expressions));
    Add(plan.input);
  }
  void operator()(const SortPlan& plan) {
    if (plan.presorted > 0) {
      Title("Incremental Sort");
    } else {
      Title(plan.limit == nullptr ? "Sort" : "Top-N Sort", "Sort");
    }
    std::vector<std::string> keys = Texts(plan.keys);
    List("Sort Key", keys);
    keys.resize(plan.presorted);
    if (!keys.empty()) List("Presorted Key", std::move(keys));
    Add(plan.input);
  }
  void operator()(const LimitPlan& plan) {
    Title("Limit");
    if (plan.count != nullptr) Detail("Count", Text(plan.count));
    if (plan.offset != nullptr) Detail("Offset", Text(plan.offset));
    if (!plan.ties.empty()) List("With Ties", Texts(plan.ties));
    Add(plan.input);
  }
  void operator()(const LockRowsPlan& plan) {
    Title(plan.wait == LockRowsPlan::Wait::kSkip ? "LockRows Skip Locked" : "LockRows", "LockRows");
    Add(plan.input);
  }
  void operator()(const DistinctPlan& plan) {
    Title("Unique");
    List("Key", Texts(plan.keys));
    Add(plan.input);
  }
  void operator()(const AggregatePlan& plan) {
    Title(plan.groups.empty() ? "Aggregate"
          : plan.sorted       ? "GroupAggregate"
                              : "HashAggregate",
          "Aggregate");
    Fact("Strategy", plan.groups.empty() ? "Plain" : plan.sorted ? "Sorted" : "Hashed");
    if (!plan.groups.empty()) List("Group Key", Texts(plan.groups));
    std::vector<std::string> calls;
    for (const AggregateCallPlan& call : plan.aggregates) calls.push_back(TextOf(call));
    if (!calls.empty()) List("Aggregates", std::move(calls));
    if (plan.at_shards) {
      Detail("At Shards", JoinsBelowSums(*plan.input) ? "joins, partial sums" : "partial sums");
    }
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
    if (plan.last_rank != nullptr) Detail("Last Rank", Text(plan.last_rank));
    Add(plan.input);
  }
  void operator()(const AppendPlan& plan) {
    Title(plan.order.empty() ? "Append" : "Merge Append");
    if (!plan.order.empty()) List("Sort Key", Texts(plan.order));
    for (const PlanPtr& input : plan.inputs) Add(input, "Member");
  }
  void operator()(const SetOperationPlan& plan) {
    Title(absl::StrCat(plan.except ? "Except" : "Intersect", plan.all ? " All" : ""), "SetOp");
    Fact("Command", step_->title);
    Add(plan.left);
    Add(plan.right, "Inner");
  }
  void operator()(const HashJoinPlan& plan) {
    JoinTitle("Hash", plan.kind, "Hash Join");
    AddKeys(plan.left_keys, plan.right_keys, "Hash Cond");
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right, "Inner", "Hash of ");
  }
  void operator()(const MergeJoinPlan& plan) {
    JoinTitle("Merge", plan.kind, "Merge Join");
    AddKeys(plan.left_keys, plan.right_keys, "Merge Cond");
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right, "Inner");
  }
  void operator()(const NestedLoopPlan& plan) {
    JoinTitle("Nested Loop", plan.kind, "Nested Loop");
    AddCondition(plan.condition);
    Add(plan.left);
    Add(plan.right, "Inner");
  }
  void operator()(const LookupJoinPlan& plan) {
    JoinTitle("Lookup", plan.kind, "Nested Loop");
    AddCondition(plan.condition);
    Add(plan.left);
    ExplainedStep* const join = Begin({.number = plan.right_step, .rows = plan.right_rows});
    AddScan(plan.right);
    Fact("Parent Relationship", "Inner");
    step_ = join;
    AddFallback(plan.hashed, plan.hashed_after);
  }
  void operator()(const SubqueryPlan& plan) {
    Title(plan.kind == SubqueryPlan::Kind::kExists  ? "Exists"
          : plan.kind == SubqueryPlan::Kind::kArray ? "Array Subquery"
                                                    : "Subquery",
          "Result");
    AddArguments(plan.arguments);
    Add(plan.input);
    const bool once = std::ranges::all_of(plan.arguments, [](const SubqueryArgument& argument) {
      return As<VariableRef>(argument.value) != nullptr;
    });
    Add(plan.subquery, once ? "InitPlan" : "SubPlan", once ? "Once: " : "For each row: ");
  }
  void operator()(const LateralJoinPlan& plan) {
    JoinTitle("Lateral", plan.kind, "Nested Loop");
    AddCondition(plan.condition);
    AddArguments(plan.arguments);
    Add(plan.input);
    Add(plan.subquery, "Inner", "For each row: ");
    AddFallback(plan.hashed, plan.hashed_after);
  }
  void operator()(const RecursionPlan& plan) {
    Title(plan.distinct ? "Recursive Union" : "Recursive Union All", "Recursive Union");
    Add(plan.first);
    Add(plan.next, "Inner", "Again and again: ");
  }
  void operator()(const WorkingTablePlan& plan) {
    const auto is_read = [&plan](const auto& table) { return table.first == plan.table; };
    if (std::ranges::any_of(statement_.transition_tables, is_read)) {
      Title("Named Tuplestore Scan");
    } else {
      Title("Scan of what was found last", "WorkTable Scan");
    }
  }
  void operator()(const CommonTablePlan& plan) {
    Title("CTE Scan");
    if (plan.query != nullptr) AddOnce(plan);
  }
  void operator()(const WithPlan& plan) {
    Title("With", "Result");
    for (const CommonTablePlan& query : plan.queries) AddOnce(query);
    Add(plan.input);
  }
  void operator()(const InsertPlan& plan) {
    ChangeTitle("Insert", *plan.table);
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
    ChangeTitle("Update", *plan.table);
    std::vector<std::string> assignments;
    for (size_t i = 0; i < plan.columns.size(); ++i) {
      assignments.push_back(
          absl::StrCat(plan.table->columns[plan.columns[i]].name, " = ", Text(plan.values[i])));
    }
    List("Set", std::move(assignments));
    NoteSubplans(plan.returning);
    Add(plan.input);
  }
  void operator()(const DeletePlan& plan) {
    ChangeTitle("Delete", *plan.table);
    NoteSubplans(plan.returning);
    Add(plan.input);
  }
  void operator()(const MergePlan& plan) {
    ChangeTitle("Merge", *plan.table);
    for (const MergePlan::Action& action : plan.actions) NoteSubplans(action.values);
    Add(plan.input);
  }

 private:
  // Makes `step` the next input of the current step, and then the current one. Returns its parent.
  ExplainedStep* Begin(ExplainedStep step) {
    return std::exchange(step_, &step_->inputs.emplace_back(std::move(step)));
  }
  // `type` is the name of the most similar step of PostgreSQL, if that is not the title.
  void Title(std::string text, const char* type = nullptr) {
    Fact("Node Type", type != nullptr ? type : text);
    step_->title = std::move(text);
  }
  void TitleOn(const std::string& text, const Table& table, const char* type) {
    Title(absl::StrCat(text, " on ", NameOf(table)), type);
    Fact("Relation Name", table.name);
    Fact("Schema", table.schema);
  }
  void AddAlias(const Table& table, const std::string& range) {
    if (range.empty() || range == table.name) return;
    absl::StrAppend(&step_->title, " ", QuoteIdentifier(range));
    Fact("Alias", range);
  }
  void JoinTitle(const char* method, JoinKind kind, const char* type) {
    Title(absl::StrCat(method, NameOf(kind), " Join"), type);
    if (kind == JoinKind::kNullAnti) kind = JoinKind::kAnti;
    Fact("Join Type", kind == JoinKind::kInner ? "Inner" : std::string(NameOf(kind)).substr(1));
  }
  void ChangeTitle(const char* operation, const Table& table) {
    TitleOn(operation, table, "ModifyTable");
    Fact("Operation", operation);
  }
  void Fact(const char* key, std::string value) {
    step_->facts.emplace_back(key, std::move(value));
  }
  void Detail(const char* name, std::string text) {
    step_->details.push_back({name, {std::move(text)}});
  }
  void List(const char* name, std::vector<std::string> items) {
    step_->details.push_back({name, std::move(items), /*is_list=*/true});
  }

  // Formats an expression, and notes its subqueries for the end of the step.
  std::string Text(const ExpressionPtr& expression, ColumnStyle style) {
    AnyPart(*expression, [&](const Expression& part) {
      const auto* const subquery = std::get_if<SubqueryExpression>(&part.node);
      if (subquery != nullptr && subplans_shown_.insert(subquery->number).second)
        subplans_.push_back(subquery);
      return false;
    });
    return ToText(*expression, style);
  }
  // As in PostgreSQL, a statement with several ranges qualifies all columns but a scan's own.
  std::string Text(const ExpressionPtr& expression) {
    return Text(expression, statement_.ranges > 1 ? ColumnStyle::kQualified : ColumnStyle::kBare);
  }
  void NoteSubplans(const std::vector<ExpressionPtr>& expressions) {
    for (const ExpressionPtr& expression : expressions) {
      if (expression != nullptr && HasSubquery(expression)) Text(expression);
    }
  }

  std::string Text(const SortKey& key) {
    std::string text = Text(key.expression) + (key.order.descending ? " DESC" : "");
    if (key.order.nulls_first != key.order.descending)
      text += key.order.nulls_first ? " NULLS FIRST" : " NULLS LAST";
    return text;
  }
  template <typename Item>
  std::vector<std::string> Texts(const std::vector<Item>& items) {
    std::vector<std::string> texts;
    texts.reserve(items.size());
    for (const Item& item : items) texts.push_back(Text(item));
    return texts;
  }
  template <typename Item>
  std::string Join(const std::vector<Item>& items) {
    return absl::StrJoin(Texts(items), ", ");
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
    const auto name = [&](size_t place) -> std::string {
      if (span.whole_key) return "ctid";
      return IndexColumnLabel(catalog_, *scan.table, scan.index->columns[place].column);
    };
    if (span.search) return SearchText(*span.search, span, scan);
    for (size_t i = 0; i < span.prefix.size(); ++i) {
      const bool array = std::find(span.arrays.begin(), span.arrays.end(), i) != span.arrays.end();
      if (std::ranges::count(span.nulls, i) > 0) {
        terms.push_back(name(i) + " IS NULL");
        continue;
      }
      const std::string value = Text(span.prefix[i]);
      terms.push_back(
          absl::StrCat(name(i), " = ", array ? absl::StrCat("ANY (", value, ")") : value));
    }
    const auto add = [&](const std::vector<KeySpan::Bound>& bounds, const char* comparison) {
      for (const KeySpan::Bound& bound : bounds) {
        terms.push_back(absl::StrCat(name(span.prefix.size()), " ", comparison,
                                     bound.inclusive ? "= " : " ", Text(bound.value)));
      }
    };
    if (!span.low.empty() && scan.index->columns[span.prefix.size()].by_extent) {
      terms.push_back(
          absl::StrCat(name(span.prefix.size()), " overlaps ", Text(span.low[0].value)));
      return absl::StrJoin(terms, " and ");
    }
    if (span.not_null) terms.push_back(name(span.prefix.size()) + " IS NOT NULL");
    add(span.low, ">");
    add(span.high, "<");
    return absl::StrJoin(terms, " and ");
  }

  void AddPartitions(const ScanPlan& plan) {
    const PartitionScan& partitions = *plan.partitions;
    const std::vector<size_t> leaves = partitions.Leaves(in_);
    const std::vector<std::vector<size_t>> chains = partitions.Chains(leaves);
    const char* const type = chains.size() > 1 ? "Merge Append" : "Append";
    TitleOn(type, *plan.table, type);
    AddAlias(*plan.table, plan.range);
    AddArguments(plan.keys);
    Detail(plan.table->is_union() ? "Tables" : "Partitions",
           absl::StrCat(leaves.size(), " of ", partitions.tree().leaves().size()));
    if (partitions.finds_one_row()) Detail("Search", "home first, until a row is found");
    for (const std::vector<size_t>& chain : chains) {
      for (const size_t leaf : chain) {
        const absl::StatusOr<const LeafScan*> scan = partitions.PlanOf(plan, leaf);
        if (!scan.ok()) return Detail("Error", std::string(scan.status().message()));
        Add((*scan)->plan, "Member");
      }
    }
  }

  static std::string BucketsRead(const ScanPlan& plan) {
    const auto is_in_one = [&plan](const KeySpan& span) {
      return span.whole_key || BucketsToSearch(*plan.index, span.prefix.size()) == 1;
    };
    const uint32_t buckets = BucketsOf(*plan.index);
    if (!plan.spans.empty() && std::ranges::all_of(plan.spans, is_in_one))
      return absl::StrCat("1 of ", buckets, " for each key");
    return absl::StrCat("all ", buckets, plan.merges_buckets ? ", merged" : "");
  }

  void AddScan(const ScanPlan& plan) {
    if (plan.partitions != nullptr) return AddPartitions(plan);
    const bool all = plan.spans.empty() && plan.index == &plan.table->primary();
    if (all) {
      TitleOn("Seq Scan", *plan.table, "Seq Scan");
    } else {
      TitleOn("Index Scan using " + plan.index->name, *plan.table, "Index Scan");
      Fact("Index Name", plan.index->name);
    }
    AddAlias(*plan.table, plan.range);
    if (!all || plan.backward) Fact("Scan Direction", plan.backward ? "Backward" : "Forward");
    if (plan.backward) step_->title += " Backward";
    AddArguments(plan.keys);
    std::vector<std::string> spans;
    for (size_t i = 0; i < plan.spans.size() && i < kSpansShown; ++i)
      spans.push_back(SpanText(plan.spans[i], plan));
    if (plan.spans.size() > kSpansShown)
      spans.push_back(absl::StrCat(plan.spans.size() - kSpansShown, " more"));
    if (plan.nearest != nullptr) Detail("Nearest By", plan.nearest->distance->name);
    if (!spans.empty() && plan.nearest == nullptr)
      step_->details.push_back({"Index Cond", std::move(spans)});
    if (BucketsOf(*plan.index) > 0) Detail("Index Buckets", BucketsRead(plan));
    if (plan.filter != nullptr) {
      Detail(plan.filter_at_shards ? "Filter at Shards" : "Filter",
             Text(plan.filter, ColumnStyle::kBare));
    }
    if (plan.hashed != nullptr) Detail("Hashed", WhenHashed(*plan.hashed));
    if (plan.limit != nullptr) Detail("Limit", Text(plan.limit));
    if (IsExclusive(plan.lock) || WantsSameRow(plan.lock)) Detail("Lock", "exclusive");
  }

  void AddFallback(const PlanPtr& join, size_t lookups) {
    if (join == nullptr) return;
    Add(std::get<HashJoinPlan>(join->node).right, "Inner",
        absl::StrCat("After ", lookups, " lookups: Hash of "));
    step_->inputs.back().is_fallback = true;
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
    List("Arguments", std::move(terms));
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
  const Evaluation& in_;
  ExplainedStep* step_;     // The step that is being described.
  std::set<size_t> shown_;  // The materialized queries that have been written.
  std::set<size_t> subplans_shown_;
  std::vector<const SubqueryExpression*> subplans_;  // The open steps still have to write these.
};

}  // namespace

std::vector<ExplainedStep> DescribeSteps(const PlannedStatement& statement, const Evaluation& in) {
  ExplainedStep root;
  Explainer explainer(&statement, &in, &root);
  explainer.Add(statement.plan, /*relationship=*/nullptr);
  for (const CommonTablePlan& change : statement.changes) explainer.AddOnce(change);
  return std::move(root.inputs);
}

}  // namespace sql
