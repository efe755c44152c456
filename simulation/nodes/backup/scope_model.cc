#include "simulation/nodes/backup/scope_model.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace simulation {

std::string ScopeModel::Creation() {
  return "CREATE SCHEMA IF NOT EXISTS other; CREATE TABLE IF NOT EXISTS a (n int);"
         "CREATE TABLE IF NOT EXISTS b (n int);"
         "CREATE TABLE IF NOT EXISTS p (n int) PARTITION BY RANGE (n);"
         "CREATE TABLE IF NOT EXISTS part PARTITION OF p DEFAULT;";
}

std::string ScopeModel::Insert(size_t step) {
  std::string statements;
  for (size_t i = kPartition; i < members_.size(); ++i) {
    members_[i].rows.push_back(step);
    absl::StrAppend(&statements, "INSERT INTO ", members_[i].path(), " VALUES (", step, ");");
  }
  return statements;
}

std::string ScopeModel::Reshape(size_t step, runtime::Random* random) {
  const auto chosen = static_cast<size_t>(random->Uniform(0, std::ssize(members_) - 1));
  Member& member = members_[chosen];
  const std::string before = member.path();
  const std::string alter = "ALTER TABLE " + before;
  if (attached_ && random->Chance(0.2)) {
    attached_ = false;
    return absl::StrCat("ALTER TABLE ", members_[kParent].path(), " DETACH PARTITION ",
                        members_[kPartition].path(), ";");
  }
  if (chosen > kPartition && random->Chance(0.15)) {
    member.rows.clear();
    return "TRUNCATE " + before + ";";
  }
  if (chosen > kPartition && random->Chance(0.15))
    return alter + " ALTER n TYPE bigint USING n + 0;";
  if (random->Chance(0.3)) {
    member.schema = member.schema == "public" ? "other" : "public";
    return absl::StrCat(alter, " SET SCHEMA ", member.schema, ";");
  }
  member.name = absl::StrCat("t", step);
  std::string statements = absl::StrCat(alter, " RENAME TO ", member.name, ";");
  if (chosen <= kPartition || member.given.empty() || random->Chance(0.6)) return statements;
  // A new table takes over the name in the scope.
  const std::string given = std::exchange(member.given, "");
  const size_t dot = given.find('.');
  members_.push_back({given.substr(0, dot), given.substr(dot + 1), given});
  return absl::StrCat(statements, "CREATE TABLE ", given, " (n int);");
}

std::string ScopeModel::Drop() {
  const auto named = std::find_if(members_.begin() + kPartition + 1, members_.end(),
                                  [](const Member& member) { return !member.given.empty(); });
  const std::string path = named->path();
  members_.erase(named);
  return "DROP TABLE " + path + ";";
}

std::string ScopeModel::TakePresentNames() {
  std::vector<std::string> names;
  for (Member& member : members_) {
    if (!member.given.empty()) names.push_back(member.given = member.path());
  }
  return "{" + absl::StrJoin(names, ",") + "}";
}

std::map<std::string, std::string> ScopeModel::Contents() const {
  std::map<std::string, std::string> contents;
  for (const Member& member : members_) contents[member.name] = absl::StrJoin(member.rows, " ");
  return contents;
}

}  // namespace simulation
