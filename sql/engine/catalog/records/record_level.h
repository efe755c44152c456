// The level that a cluster needs before it may store a record of the catalog (UP-LEVEL).
//
// The level follows from the encoded record. record_level.cc lists the fields that each release
// reads. A field that it does not list needs the newest level, so a new field is safe without a
// line there. Each release adds the lines for its own fields.
#ifndef SQL_ENGINE_CATALOG_RECORDS_RECORD_LEVEL_H_
#define SQL_ENGINE_CATALOG_RECORDS_RECORD_LEVEL_H_

#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace sql {

// The highest level that some things need, and the first of them that needs it.
struct LevelNeed {
  runtime::Level level = runtime::kOldestLevel;
  std::string what = {};  // It completes "... needs level 2".

  void Add(runtime::Level needed, std::string by) {
    if (needed > level) *this = {needed, std::move(by)};
  }
  void Add(LevelNeed other) { Add(other.level, std::move(other.what)); }
  void Add(const runtime::Feature& feature) { Add(feature.level, feature.name); }
};

// `record` is the result of EncodeObject() or EncodeDefinition().
LevelNeed NeedOfRecord(absl::string_view record);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_RECORD_LEVEL_H_
