// Converts CREATE, ALTER and DROP SUBSCRIPTION, and checks what their options alone decide.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert_table.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/unsigned_value.h"

namespace sql::syntax {
namespace {

using SubscriptionFlags = std::map<std::string, bool>;

std::optional<bool> WrittenFlag(const SubscriptionFlags& flags, const std::string& name) {
  const auto found = flags.find(name);
  return found == flags.end() ? std::nullopt : std::optional(found->second);
}

absl::Status ReadSubscriptionText(const std::string& name, const std::string& value,
                                  ChangeSubscription* change) {
  if (name == "slot_name") {
    if (value.empty())
      return SqlError(sqlstate::kInvalidName, "replication slot name \"\" is too short");
    change->slot = value == "none" ? "" : value;
  } else if (name.ends_with("lsn")) {
    std::optional<uint64_t>& lsn = name == "lsn" ? change->skip : change->until;
    lsn = 0;
    if (value == "none") return absl::OkStatus();
    ASSIGN_OR_RETURN(lsn, ParseLsn(value));
    if (lsn == 0)
      return SqlError(sqlstate::kInvalidParameter, "invalid WAL location (LSN): " + value);
  } else {
    constexpr std::array kLevels = {"on",           "off",  "local", "remote_write",
                                    "remote_apply", "true", "false", "yes",
                                    "no",           "1",    "0"};
    if (std::ranges::count(kLevels, absl::AsciiStrToLower(value)) == 0) {
      return SqlError(
          sqlstate::kInvalidParameter,
          absl::StrCat("invalid value for parameter \"synchronous_commit\": \"", value, "\""));
    }
    change->synchronous_commit = value;
  }
  return absl::OkStatus();
}

// Returns the Boolean options.
absl::StatusOr<SubscriptionFlags> ReadSubscriptionOptions(PgNodes options,
                                                          const std::set<std::string>& allowed,
                                                          ChangeSubscription* change,
                                                          Conversion* conversion) {
  RETURN_IF_ERROR(RefuseRepeatedOptions(options, conversion));
  SubscriptionFlags flags;
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    const std::string name = option.defname;
    if (!allowed.contains(name)) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("unrecognized subscription parameter: \"", name, "\""));
    }
    if (name != "slot_name" && !name.ends_with("lsn") && name != "synchronous_commit") {
      ASSIGN_OR_RETURN(flags[name], BooleanOption(option, conversion));
      continue;
    }
    if (option.arg == nullptr)
      return SqlError(sqlstate::kSyntaxError, name + " requires a parameter");
    ASSIGN_OR_RETURN(const std::string value, OptionValue(option, conversion));
    RETURN_IF_ERROR(ReadSubscriptionText(name, value, change));
  }
  for (const char* const refused : {"streaming", "two_phase"}) {
    if (WrittenFlag(flags, refused) == true)
      return NotSupported(absl::StrCat("a subscription with ", refused));
  }
  change->enabled = WrittenFlag(flags, "enabled");
  change->binary = WrittenFlag(flags, "binary");
  change->disable_on_error = WrittenFlag(flags, "disable_on_error");
  change->failover = WrittenFlag(flags, "failover");
  change->copies = WrittenFlag(flags, "copy_data").value_or(true);
  return flags;
}

absl::Status ExcludeEachOther(const char* first, const char* second) {
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat(first, " and ", second, " = true are mutually exclusive options"));
}

absl::StatusOr<ChangeSubscription> ToCreateSubscription(
    const PgQuery__CreateSubscriptionStmt& written, Conversion* conversion) {
  ChangeSubscription change{
      .name = written.subname,
      .publications = ToStrings(List(written.n_publication, written.publication)),
      .connection = written.conninfo};
  ASSIGN_OR_RETURN(
      const SubscriptionFlags flags,
      ReadSubscriptionOptions(
          List(written.n_options, written.options),
          {"connect", "enabled", "create_slot", "slot_name", "copy_data", "synchronous_commit",
           "binary", "streaming", "two_phase", "disable_on_error", "failover"},
          &change, conversion));
  change.refreshes = WrittenFlag(flags, "connect").value_or(true);
  for (const char* const name : {"enabled", "create_slot", "copy_data"}) {
    if (!change.refreshes && WrittenFlag(flags, name) == true)
      return ExcludeEachOther("connect = false", name);
  }
  for (const char* const name : {"enabled", "create_slot"}) {
    const std::optional<bool> flag = WrittenFlag(flags, name);
    if (change.slot != "" || !flag.value_or(change.refreshes)) continue;
    if (flag) return ExcludeEachOther("slot_name = NONE", name);
    return SqlError(
        sqlstate::kSyntaxError,
        absl::StrCat("subscription with slot_name = NONE must also set ", name, " = false"));
  }
  if (change.failover == true && (!change.refreshes || change.slot == ""))
    return NotSupported("failover with connect = false or slot_name = NONE");
  change.enabled = change.enabled.value_or(change.refreshes);
  change.creates_slot = WrittenFlag(flags, "create_slot").value_or(change.refreshes);
  change.slot = change.slot.value_or(change.name);
  return change;
}

absl::StatusOr<ChangeSubscription> ToAlterSubscription(
    const PgQuery__AlterSubscriptionStmt& written, Conversion* conversion) {
  using Kind = ChangeSubscription::Kind;
  ChangeSubscription change{
      .kind = Kind::kAlter,
      .name = written.subname,
      .publications = ToStrings(List(written.n_publication, written.publication))};
  std::set<std::string> allowed = {"copy_data", "refresh"};
  switch (written.kind) {
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_CONNECTION:
      change.connection = written.conninfo;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_SET_PUBLICATION:
      change.kind = Kind::kSetPublications;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_ADD_PUBLICATION:
      change.kind = Kind::kAddPublications;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_DROP_PUBLICATION:
      change.kind = Kind::kDropPublications;
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_REFRESH:
      change.refreshes = true;
      allowed = {"copy_data"};
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_ENABLED:
      allowed = {"enabled"};
      break;
    case PG_QUERY__ALTER_SUBSCRIPTION_TYPE__ALTER_SUBSCRIPTION_SKIP:
      allowed = {"lsn"};
      break;
    default:
      allowed = {"slot_name",        "synchronous_commit", "binary",  "streaming",
                 "disable_on_error", "until_lsn",          "failover"};
  }
  ASSIGN_OR_RETURN(const SubscriptionFlags flags,
                   ReadSubscriptionOptions(List(written.n_options, written.options), allowed,
                                           &change, conversion));
  if (change.kind != Kind::kAlter) change.refreshes = WrittenFlag(flags, "refresh").value_or(true);
  return change;
}

}  // namespace

bool IsSubscriptionStatement(const PgQuery__Node& node) {
  return node.node_case == PG_QUERY__NODE__NODE_CREATE_SUBSCRIPTION_STMT ||
         node.node_case == PG_QUERY__NODE__NODE_ALTER_SUBSCRIPTION_STMT ||
         node.node_case == PG_QUERY__NODE__NODE_DROP_SUBSCRIPTION_STMT;
}

absl::StatusOr<Statement::Node> ToSubscriptionStatement(const PgQuery__Node& node,
                                                        Conversion* conversion) {
  if (node.node_case == PG_QUERY__NODE__NODE_DROP_SUBSCRIPTION_STMT) {
    const PgQuery__DropSubscriptionStmt& drop = *node.drop_subscription_stmt;
    return MakeSchemaChange("DROP SUBSCRIPTION",
                            {ChangeSubscription{.kind = ChangeSubscription::Kind::kDrop,
                                                .name = drop.subname,
                                                .if_exists = drop.missing_ok != 0}});
  }
  const bool creates = node.node_case == PG_QUERY__NODE__NODE_CREATE_SUBSCRIPTION_STMT;
  ASSIGN_OR_RETURN(ChangeSubscription change,
                   creates ? ToCreateSubscription(*node.create_subscription_stmt, conversion)
                           : ToAlterSubscription(*node.alter_subscription_stmt, conversion));
  return MakeSchemaChange(creates ? "CREATE SUBSCRIPTION" : "ALTER SUBSCRIPTION",
                          {std::move(change)});
}

}  // namespace sql::syntax
