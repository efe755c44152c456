// EXPLAIN: describes the steps of a plan, and formats the description as text or as JSON.
#ifndef SQL_ENGINE_PLAN_EXPLAIN_EXPLAIN_H_
#define SQL_ENGINE_PLAN_EXPLAIN_EXPLAIN_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/planned_statement.h"

namespace sql {

struct ExplainedStep {
  struct Detail {
    std::string name;
    std::vector<std::string> values;
    // A list's values are separated by commas. Those of other details are alternatives.
    bool is_list = false;
  };

  const Plan* plan = nullptr;  // Null for the lookups of a join, which are no step of their own.
  std::string role = {};       // The text before the title, such as "Once: ".
  std::string title = {};
  // What the role and the title say, under PostgreSQL's keys: {"Node Type", "Seq Scan"}.
  std::vector<std::pair<std::string, std::string>> facts = {};
  std::vector<Detail> details = {};
  std::vector<ExplainedStep> inputs = {};
  size_t number = 0;  // These two are Plan::step and Plan::rows.
  double rows = 0;
  bool is_fallback = false;  // It replaces the lookups of a join, and is shown only if it has run.
};

// Returns the top step, followed by the WITH queries that write and that no step reads. It lists
// the partitions that remain after pruning with the parameters and the session of `in`.
std::vector<ExplainedStep> DescribeSteps(const PlannedStatement& statement, const Evaluation& in);

// Keys with values that are JSON text already.
using JsonMembers = std::vector<std::pair<std::string, std::string>>;

// The numbers that EXPLAIN shows for a step.
struct StepNumbers {
  std::string note = {};     // In text, this follows the title.
  JsonMembers members = {};  // The same for JSON.
  JsonMembers counts = {};   // Both formats have these among the details.
  bool has_run = false;
};
using StepNote = std::function<StepNumbers(const ExplainedStep& step)>;

// Returns the lines of EXPLAIN. Without `note`, each step shows its estimated row count.
std::vector<std::string> Explain(const PlannedStatement& statement, const StepNote& note = nullptr,
                                 const Evaluation& in = {});
// Returns the document of EXPLAIN (FORMAT JSON), in which `summary` follows the plan.
std::string ExplainAsJson(const PlannedStatement& statement, const StepNote& note,
                          JsonMembers summary, const Evaluation& in);
// Returns "  (rows=7)".
std::string EstimateNote(const ExplainedStep& step);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_EXPLAIN_EXPLAIN_H_
