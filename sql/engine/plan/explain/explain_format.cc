// The formats of EXPLAIN.
#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/types/json/json_text.h"

namespace sql {
namespace {

// Writes a step's title, its details, and then the steps below it.
void AddStepLines(const ExplainedStep& step, const StepNote& note, size_t indent,
                  std::vector<std::string>* lines) {
  const StepNumbers numbers = note(step);
  if (step.is_fallback && !numbers.has_run) return;
  lines->push_back(absl::StrCat(std::string(indent, ' '), indent == 0 ? "" : "->  ", step.role,
                                step.title, numbers.note));
  indent += indent == 0 ? 2 : 6;
  const std::string margin(indent, ' ');
  for (const auto& [name, values, is_list] : step.details) {
    lines->push_back(
        absl::StrCat(margin, name, ": ", is_list ? absl::StrJoin(values, ", ") : values[0]));
    for (size_t i = 1; !is_list && i < values.size(); ++i)
      lines->push_back(absl::StrCat(margin, "        or: ", values[i]));
  }
  for (const auto& [name, count] : numbers.counts)
    lines->push_back(absl::StrCat(margin, name, ": ", count));
  for (const ExplainedStep& input : step.inputs) AddStepLines(input, note, indent, lines);
}

void AppendExplainedString(std::string* out, const std::string& text) {
  AppendJsonString(text, out);
}

std::string ExplainedString(const std::string& text) {
  std::string json;
  AppendJsonString(text, &json);
  return json;
}

// Puts each item on a line of its own, between two brackets that are at `indent`.
std::string ExplainedBlock(const char* brackets, const std::vector<std::string>& items,
                           size_t indent) {
  const std::string line = "\n" + std::string(indent, ' ');
  return absl::StrCat(std::string(1, brackets[0]), line, "  ",
                      absl::StrJoin(items, "," + line + "  "), line, std::string(1, brackets[1]));
}

std::string ExplainedObject(const JsonMembers& members, size_t indent) {
  std::vector<std::string> items;
  items.reserve(members.size());
  for (const auto& [key, value] : members) items.push_back(ExplainedString(key) + ": " + value);
  return ExplainedBlock("{}", items, indent);
}

std::string StepAsJson(const ExplainedStep& step, const StepNote& note, size_t indent) {
  JsonMembers members;
  for (const auto& [key, value] : step.facts) members.emplace_back(key, ExplainedString(value));
  StepNumbers numbers = note(step);
  std::ranges::move(numbers.members, std::back_inserter(members));
  std::map<std::string, int> uses;  // A detail may repeat, but a key must not.
  for (const auto& [name, values, is_list] : step.details) {
    // To PostgreSQL's tools a filter is the same, wherever it runs.
    std::string key = name == "Filter at Shards" ? "Filter" : name;
    const auto count = ++uses[key];
    if (count > 1) absl::StrAppend(&key, " ", count);
    members.emplace_back(std::move(key),
                         is_list ? "[" + absl::StrJoin(values, ", ", AppendExplainedString) + "]"
                                 : ExplainedString(absl::StrJoin(values, " or ")));
  }
  std::ranges::move(numbers.counts, std::back_inserter(members));
  std::vector<std::string> inputs;
  inputs.reserve(step.inputs.size());
  for (const ExplainedStep& input : step.inputs) {
    if (!input.is_fallback || note(input).has_run)
      inputs.push_back(StepAsJson(input, note, indent + 4));
  }
  if (!inputs.empty()) members.emplace_back("Plans", ExplainedBlock("[]", inputs, indent + 2));
  return ExplainedObject(members, indent);
}

}  // namespace

std::string EstimateNote(const ExplainedStep& step) {
  // A product of shares may fall just short of a whole number.
  return absl::StrFormat("  (rows=%.0f)", std::floor(step.rows + 1e-6));
}

std::vector<std::string> Explain(const PlannedStatement& statement, const StepNote& note,
                                 const Evaluation& in) {
  const StepNote estimate = [](const ExplainedStep& step) {
    return StepNumbers{.note = step.plan != nullptr ? EstimateNote(step) : ""};
  };
  std::vector<std::string> lines;
  for (const ExplainedStep& step : DescribeSteps(statement, in))
    AddStepLines(step, note == nullptr ? estimate : note, 0, &lines);
  return lines;
}

std::string ExplainAsJson(const PlannedStatement& statement, const StepNote& note,
                          JsonMembers summary, const Evaluation& in) {
  std::vector<ExplainedStep> steps = DescribeSteps(statement, in);
  std::move(steps.begin() + 1, steps.end(), std::back_inserter(steps[0].inputs));
  summary.emplace(summary.begin(), "Plan", StepAsJson(steps[0], note, 4));
  return ExplainedBlock("[]", {ExplainedObject(summary, 2)}, 0);
}

}  // namespace sql
