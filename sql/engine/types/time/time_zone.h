// TimeZone: the rules that relate local time to UTC. It is cheap to copy, because copies share the
// rules. They are loaded from the system's tz database when a zone is first used.
//
// Timestamps are microseconds since 2000-01-01, as in datum.h. Offsets are seconds east of UTC.
#ifndef SQL_ENGINE_TYPES_TIME_TIME_ZONE_H_
#define SQL_ENGINE_TYPES_TIME_TIME_ZONE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

class TimeZone {
 public:
  TimeZone();  // Constructs UTC.
  static TimeZone OfOffset(int seconds_east);

  // "PST" or "msk". An abbreviation that has changed means what it meant at the time in question.
  static std::optional<TimeZone> OfAbbreviation(absl::string_view name);
  // Tries an abbreviation, then a name such as "Europe/Berlin", then a POSIX rule (posix_zone.h),
  // each in any case. Fails with 22023.
  static absl::StatusOr<TimeZone> Find(absl::string_view name);
  // Parses a value of SET TIME ZONE. Unlike Find(), it rejects abbreviations and accepts a bare
  // number of hours east of UTC.
  static absl::StatusOr<TimeZone> FromSetting(absl::string_view text);

  // The name that SHOW TIME ZONE reports.
  const std::string& name() const;

  // Whether the offset is the same at all times.
  bool IsFixed() const;
  int OffsetAt(int64_t timestamptz) const;
  // Returns the offset at a local time. A skipped time uses the offset before the clock change. A
  // repeated time means its second occurrence.
  int OffsetOfLocal(int64_t timestamp) const;
  // Returns an abbreviation such as "CET", or "+02" for an offset without a name.
  std::string AbbreviationAt(int64_t timestamptz) const;

 private:
  struct Rules;
  static std::optional<TimeZone> OfNameOrRule(absl::string_view name);
  explicit TimeZone(std::shared_ptr<const Rules> rules) : rules_(std::move(rules)) {}

  std::shared_ptr<const Rules> rules_;
};

// Formats a UTC offset: "+02", "-03:30", "+00:19:32".
std::string OffsetText(int seconds_east);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_TIME_ZONE_H_
