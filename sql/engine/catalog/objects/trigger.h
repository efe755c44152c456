// Trigger: a part of a table or a view that calls a function when its rows change.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_TRIGGER_H_
#define SQL_ENGINE_CATALOG_OBJECTS_TRIGGER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sql/engine/catalog/objects/definition.h"

namespace sql {

// When a constraint is checked. SET CONSTRAINTS switches between the last two.
enum class Deferral : uint8_t { kNotDeferrable, kInitiallyImmediate, kInitiallyDeferred };

// The numbers of its enums are stored. Those of Timing and Event are bits of pg_trigger.tgtype.
struct Trigger {
  enum class Timing : uint8_t { kAfter = 0, kBefore = 2, kInsteadOf = 64 };
  enum Event : uint8_t { kInsert = 4, kDelete = 8, kUpdate = 16, kTruncate = 32 };
  static constexpr Event kEvents[] = {kInsert, kDelete, kUpdate, kTruncate};
  // The values of session_replication_role under which it fires.
  enum class Enabled : uint8_t { kOrigin, kNever, kReplica, kAlways };

  // In `condition`, OLD and NEW have these numbers (sql/engine/syntax/trees/resolved.h).
  static constexpr uint32_t kOldRange = 1;
  static constexpr uint32_t kNewRange = 2;

  std::string name;
  uint32_t oid = 0;
  Timing timing = Timing::kAfter;
  unsigned events = 0;  // A set of Event.
  bool for_each_row = false;
  std::vector<ColumnId> columns = {};  // Those of UPDATE OF.
  Definition condition = {};           // The WHEN clause.
  // A user's function, or else the name of a built-in one, whose OID may differ between releases.
  // If an extension brings the built-in function, `function` is that extension.
  ObjectId function = {};
  std::string built_in_function = {};
  std::vector<std::string> arguments = {};
  // The names of the transition tables, or empty.
  std::string old_table = {};
  std::string new_table = {};
  Enabled enabled = Enabled::kOrigin;
  bool inherited = false;  // In a partition: it is a copy of the parent's trigger of this name.

  // A constraint trigger is also a constraint, with the same name and OID.
  bool constraint = false;
  Deferral deferral = Deferral::kNotDeferrable;
  TableId from_table = {};  // Its FROM clause, or 0.

  bool Has(Event event) const { return (events & event) != 0; }
  bool has_transition_table() const { return !old_table.empty() || !new_table.empty(); }
  bool IsEnabled(bool replica) const {
    return enabled == Enabled::kAlways ||
           enabled == (replica ? Enabled::kReplica : Enabled::kOrigin);
  }
};

// These return the key words: "INSTEAD OF", "UPDATE".
inline const char* KeywordOf(Trigger::Timing timing) {
  if (timing == Trigger::Timing::kInsteadOf) return "INSTEAD OF";
  return timing == Trigger::Timing::kBefore ? "BEFORE" : "AFTER";
}
inline const char* KeywordOf(Trigger::Event event) {
  if (event == Trigger::kInsert) return "INSERT";
  if (event == Trigger::kUpdate) return "UPDATE";
  return event == Trigger::kDelete ? "DELETE" : "TRUNCATE";
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_TRIGGER_H_
