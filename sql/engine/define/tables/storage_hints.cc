#include "sql/engine/define/tables/storage_hints.h"

#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/placements/placements.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

enum class HintKind : uint8_t { kBoolean, kBooleanOrAuto, kInteger, kReal };

struct Hint {
  absl::string_view name;
  HintKind kind;
  double min = 0;
  double max = std::numeric_limits<int32_t>::max();
};

constexpr Hint kTableHints[] = {
    {"fillfactor", HintKind::kInteger, 10, 100},
    {"toast_tuple_target", HintKind::kInteger, 128, 8160},
    {"parallel_workers", HintKind::kInteger, 0, 1024},
    {"user_catalog_table", HintKind::kBoolean},
    {"oids", HintKind::kBoolean},
    {"autovacuum_analyze_threshold", HintKind::kInteger},
    {"autovacuum_analyze_scale_factor", HintKind::kReal, 0, 100},
};

// These may also have the prefix "toast.".
constexpr Hint kVacuumHints[] = {
    {"autovacuum_enabled", HintKind::kBoolean},
    {"autovacuum_vacuum_threshold", HintKind::kInteger},
    {"autovacuum_vacuum_scale_factor", HintKind::kReal, 0, 100},
    {"autovacuum_vacuum_insert_threshold", HintKind::kInteger, -1},
    {"autovacuum_vacuum_insert_scale_factor", HintKind::kReal, 0, 100},
    {"autovacuum_vacuum_cost_delay", HintKind::kReal, 0, 100},
    {"autovacuum_vacuum_cost_limit", HintKind::kInteger, 1, 1e4},
    {"autovacuum_freeze_min_age", HintKind::kInteger, 0, 1e9},
    {"autovacuum_freeze_max_age", HintKind::kInteger, 1e5, 2e9},
    {"autovacuum_freeze_table_age", HintKind::kInteger, 0, 2e9},
    {"autovacuum_multixact_freeze_min_age", HintKind::kInteger, 0, 1e9},
    {"autovacuum_multixact_freeze_max_age", HintKind::kInteger, 1e4, 2e9},
    {"autovacuum_multixact_freeze_table_age", HintKind::kInteger, 0, 2e9},
    {"log_autovacuum_min_duration", HintKind::kInteger, -1},
    {"vacuum_index_cleanup", HintKind::kBooleanOrAuto},
    {"vacuum_truncate", HintKind::kBoolean},
};

constexpr Hint kColumnHints[] = {
    {"n_distinct", HintKind::kReal, -1, std::numeric_limits<double>::max()},
    {"n_distinct_inherited", HintKind::kReal, -1, std::numeric_limits<double>::max()},
};

constexpr Hint kIndexHints[] = {
    {"fillfactor", HintKind::kInteger, 10, 100},
    {"deduplicate_items", HintKind::kBoolean},
    {"vacuum_cleanup_index_scale_factor", HintKind::kReal, 0, 1e10},
};

constexpr Hint kInvertedIndexHints[] = {
    {"fastupdate", HintKind::kBoolean},
    {"gin_pending_list_limit", HintKind::kInteger, 64},
};

constexpr Hint kGistHints[] = {
    {"fillfactor", HintKind::kInteger, 10, 100},
    {"buffering", HintKind::kBooleanOrAuto},
};
constexpr Hint kBrinHints[] = {
    {"pages_per_range", HintKind::kInteger, 1, 131'072},
    {"autosummarize", HintKind::kBoolean},
};
constexpr Hint kHnswHints[] = {
    {"m", HintKind::kInteger, 2, 100},
    {"ef_construction", HintKind::kInteger, 4, 1000},
};
constexpr Hint kIvfflatHints[] = {{"lists", HintKind::kInteger, 1, 32'768}};
constexpr Hint kGistClassHints[] = {
    {"siglen", HintKind::kInteger, 1, 2024},
    {"numranges", HintKind::kInteger, 1, 252},
};
constexpr Hint kBrinClassHints[] = {
    {"values_per_range", HintKind::kInteger, 8, 256},
    {"n_distinct_per_range", HintKind::kReal, -1},
    {"false_positive_rate", HintKind::kReal, 0.0001, 0.25},
};

const Hint* FindHint(absl::Span<const Hint> hints, absl::string_view name) {
  for (const Hint& hint : hints) {
    if (hint.name == name) return &hint;
  }
  return nullptr;
}

// `hint` is null if the parameter is unknown.
absl::Status CheckHint(const Hint* hint, const syntax::StorageParameter& parameter) {
  if (hint == nullptr) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("unrecognized parameter \"", parameter.name, "\""),
                    parameter.position);
  }
  const auto invalid = [&](absl::string_view kind) {
    return SqlError(
        sqlstate::kInvalidParameter,
        absl::StrCat("invalid value for ", kind, " option \"", hint->name, "\": ", parameter.value),
        parameter.position);
  };
  const bool takes_auto = hint->kind == HintKind::kBooleanOrAuto;
  if (takes_auto && absl::EqualsIgnoreCase(parameter.value, "auto")) return absl::OkStatus();
  if (takes_auto || hint->kind == HintKind::kBoolean) {
    const absl::StatusOr<Datum> on = FromText(kBooleanType, parameter.value, {});
    if (!on.ok()) return invalid(takes_auto ? "enum" : "boolean");
    if (hint->name != "oids" || !on->boolean()) return absl::OkStatus();
    return SqlError(sqlstate::kFeatureNotSupported, "tables declared WITH OIDS are not supported");
  }
  double value = 0;
  if (!absl::SimpleAtod(parameter.value, &value)) {
    return invalid(hint->kind == HintKind::kInteger ? "integer" : "floating point");
  }
  if (hint->kind == HintKind::kInteger) value = std::rint(value);
  if (value >= hint->min && value <= hint->max) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                   .message = absl::StrCat("value ", parameter.value,
                                           " out of bounds for option \"", hint->name, "\""),
                   .detail = absl::StrFormat(R"(Valid values are between "%.0f" and "%.0f".)",
                                             hint->min, hint->max),
                   .position = parameter.position});
}

// These are `length`, and `col1` to `col32`.
absl::Status CheckBloomHint(const syntax::StorageParameter& parameter) {
  bool known = parameter.name == "length";
  const Hint hint{parameter.name, HintKind::kInteger, 1, known ? 4096.0 : 4095.0};
  for (int column = 1; column <= 32; ++column)
    known |= parameter.name == absl::StrCat("col", column);
  return CheckHint(known ? &hint : nullptr, parameter);
}

absl::Span<const Hint> HintsOf(IndexMethod method) {
  switch (method) {
    case IndexMethod::kBtree:
      return kIndexHints;
    case IndexMethod::kGin:
      return kInvertedIndexHints;
    case IndexMethod::kGist:
      return kGistHints;
    case IndexMethod::kBrin:
      return kBrinHints;
    case IndexMethod::kHnsw:
      return kHnswHints;
    case IndexMethod::kIvfflat:
      return kIvfflatHints;
    default:
      return absl::MakeConstSpan(kIndexHints, 1);
  }
}

}  // namespace

absl::StatusOr<bool> ReadBooleanParameter(const syntax::StorageParameter& parameter) {
  const Hint hint{parameter.name, HintKind::kBoolean};
  RETURN_IF_ERROR(CheckHint(&hint, parameter));
  ASSIGN_OR_RETURN(const Datum on, FromText(kBooleanType, parameter.value, {}));
  return on.boolean();
}

absl::StatusOr<uint32_t> ReadIntegerParameter(const syntax::StorageParameter& parameter,
                                              uint32_t min, uint32_t max) {
  const Hint hint{parameter.name, HintKind::kInteger, static_cast<double>(min),
                  static_cast<double>(max)};
  RETURN_IF_ERROR(CheckHint(&hint, parameter));
  double value = 0;
  return absl::SimpleAtod(parameter.value, &value) ? static_cast<uint32_t>(std::rint(value)) : min;
}

absl::Status CheckTableHint(const syntax::StorageParameter& parameter) {
  const Hint* hint = FindHint(kTableHints, parameter.name);
  if (hint == nullptr) hint = FindHint(kVacuumHints, absl::StripPrefix(parameter.name, "toast."));
  return CheckHint(hint, parameter);
}

absl::Status CheckColumnHint(const syntax::StorageParameter& parameter) {
  return CheckHint(FindHint(kColumnHints, parameter.name), parameter);
}

absl::Status CheckIndexHints(const std::vector<syntax::StorageParameter>& parameters,
                             IndexMethod method) {
  for (const syntax::StorageParameter& parameter : parameters) {
    if (parameter.name == define::kPlacementParameter) continue;  // PlaceIndex() reads it.
    RETURN_IF_ERROR(method == IndexMethod::kBloom
                        ? CheckBloomHint(parameter)
                        : CheckHint(FindHint(HintsOf(method), parameter.name), parameter));
  }
  return absl::OkStatus();
}

absl::Status CheckClassHint(IndexMethod method, const syntax::StorageParameter& parameter) {
  const Hint* hint = nullptr;
  if (method == IndexMethod::kGist) hint = FindHint(kGistClassHints, parameter.name);
  if (method == IndexMethod::kBrin) hint = FindHint(kBrinClassHints, parameter.name);
  return CheckHint(hint, parameter);
}

}  // namespace sql
