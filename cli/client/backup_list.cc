#include "cli/client/backup_list.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/objects/object_stores.h"
#include "runtime/real/real_world.h"
#include "server/real_node.h"
#include "sql/services/backup/inspection.h"

namespace cli {

absl::StatusOr<ResultTable> ReadBackupList(const std::string& url, const std::string& passphrase) {
  ASSIGN_OR_RETURN(const auto world, server::MakeNobody({}));
  sql::backup::pb::Place place;
  place.set_url(url);
  place.set_passphrase(passphrase);
  ASSIGN_OR_RETURN(sql::backup::Archive archive,
                   sql::backup::Archive::Open(world.get(), real::OpenObjectStore, place));
  ASSIGN_OR_RETURN(const auto rows, world->RunUntilDone(sql::backup::ListPlace(&archive)));
  ResultTable list;
  list.columns = {{"name"},  {"state"},       {"scope"},  {"since"},
                  {"as_of"}, {"bytes", true}, {"problem"}};
  for (const std::vector<std::string>& row : rows) list.rows.emplace_back(row.begin(), row.end());
  return list;
}

std::string DescribeCoverage(const ResultTable& list) {
  // The texts of the times sort as the times do.
  std::vector<std::pair<std::string, std::string>> times;
  for (const auto& row : list.rows) {
    if (row.at(sql::backup::kListedState) != "whole") continue;
    times.emplace_back(row.at(sql::backup::kListedSince).value_or(""),
                       row.at(sql::backup::kListedAsOf).value_or(""));
  }
  std::ranges::sort(times);
  std::string text;
  for (size_t i = 0; i < times.size();) {
    const std::string& from = times[i].first;
    std::string through = times[i].second;
    for (++i; i < times.size() && times[i].first <= through; ++i)
      through = std::max(through, times[i].second);
    absl::StrAppend(&text, "restorable: ", from, from == through ? "" : " through " + through,
                    "\n");
  }
  return text;
}

}  // namespace cli
