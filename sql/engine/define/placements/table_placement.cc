// Parses WITH (replicas = 5, zones = 'a, b', leader_zone = 'a', max_shard_size = '64MB').
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/placements/storage_parameters.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status Refuse(const syntax::StorageParameter& parameter, absl::string_view hint) {
  return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                   .message = absl::StrCat("invalid value for parameter \"", parameter.name,
                                           "\": \"", parameter.value, "\""),
                   .hint = std::string(hint),
                   .position = parameter.position});
}

// Parses a size in bytes, or with one of PostgreSQL's units kB, MB and GB.
absl::StatusOr<uint64_t> ReadSize(const syntax::StorageParameter& parameter) {
  absl::string_view text = parameter.value;
  int shift = 0;
  for (const auto& [unit, bits] : {std::pair("kB", 10), std::pair("MB", 20), std::pair("GB", 30)}) {
    if (!absl::ConsumeSuffix(&text, unit)) continue;
    shift = bits;
    break;
  }
  uint64_t number = 0;
  if (absl::SimpleAtoi(absl::StripAsciiWhitespace(text), &number) && number < uint64_t{1} << 30) {
    return number << shift;
  }
  return Refuse(parameter, "It is a size such as 64MB or 1GB.");
}

std::vector<std::string> ReadZones(const std::string& text) {
  std::vector<std::string> zones;
  for (const absl::string_view zone : absl::StrSplit(text, ',')) {
    const absl::string_view name = absl::StripAsciiWhitespace(zone);
    if (!name.empty()) zones.emplace_back(name);
  }
  return zones;
}

}  // namespace

absl::StatusOr<bool> ReadPlacement(const syntax::StorageParameter& parameter,
                                   TablePlacement* placement) {
  if (parameter.name == "replicas") {
    uint32_t replicas = 0;
    if (!absl::SimpleAtoi(parameter.value, &replicas)) {
      return Refuse(parameter, "It is a number such as 3 or 5.");
    }
    placement->replicas = replicas;
  } else if (parameter.name == "zones") {
    placement->zones = ReadZones(parameter.value);
  } else if (parameter.name == "leader_zone") {
    placement->leader_zone = parameter.value;
  } else if (parameter.name == "min_shard_size") {
    ASSIGN_OR_RETURN(placement->min_shard_size, ReadSize(parameter));
  } else if (parameter.name == "max_shard_size") {
    ASSIGN_OR_RETURN(placement->max_shard_size, ReadSize(parameter));
  } else {
    return false;
  }
  return true;
}

}  // namespace sql
