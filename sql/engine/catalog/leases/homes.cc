#include "sql/engine/catalog/leases/homes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/object_kinds.h"
#include "sql/engine/types/error.h"
#include "storage/coding.h"
#include "truetime/truetime.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

storage::Key HomesKey() { return SystemPrefix(SystemRows::kHomes); }

// Like a sequence's counter, the row sorts before the keys of the table's indexes.
storage::Key AnchorKey(const Home& home) {
  return absl::StrCat(IndexPrefix(home.anchor, IndexId(0)), "!", home.region);
}

absl::StatusOr<Homes> HomesIn(const txn::Values& rows) {
  Homes homes;
  if (!rows.front()) return homes;
  storage::Decoder record(*rows.front());
  while (!record.at_end() && !record.failed()) {
    Home home{.region = std::string(record.TakeBytes())};
    home.epoch = record.TakeFixed64();
    home.anchor = TableId(record.TakeVarint());
    for (uint64_t left = record.TakeVarint(); left > 0 && !record.failed(); --left) {
      home.tables.emplace(record.TakeVarint());
    }
    homes.emplace(home.region, home);
  }
  RETURN_IF_ERROR(record.Finish("the row of home tables"));
  return homes;
}

// Returns the relations through which `table` leads to rows.
std::vector<ObjectId> SourcesOf(const Catalog& catalog, const Table& table) {
  if (table.kind == Object::Kind::kView) return table.UsedObjects();
  std::vector<ObjectId> sources;
  if (table.sequence && table.sequence->home) sources.push_back(*table.sequence->home);
  if (table.interleave_in) sources.push_back(*table.interleave_in);
  if (table.partitioning) {
    for (const Table* partition : catalog.PartitionsOf(table)) sources.push_back(partition->id);
  }
  return sources;
}

// Returns the name of an object that the home keeps and that differs in `after`, or of one that may
// take the place of a kept object when a name is looked up.
std::optional<std::string> FindKeptChange(const Home& home, const Catalog& before,
                                          const Catalog& after) {
  if (before.enforces_rights() != after.enforces_rights()) return "the rules for privileges";
  std::set<std::string> new_names;
  for (const auto& [id, object] : after.objects().ChangesSince(before.objects())) {
    const Object* const old = before.Find(id);
    if (home.Keeps(before, id)) return absl::StrCat("\"", old->name, "\"");
    if (object == nullptr || object->temporary()) continue;
    // A new overload may also be a better match than a built-in one.
    if (IsOverloaded(*object)) return absl::StrCat("\"", object->name, "\"");
    if (old == nullptr || old->name != object->name || old->schema != object->schema) {
      new_names.insert(object->name);
    }
  }
  if (new_names.empty()) return std::nullopt;
  for (const Object* object : before.objects().Listed()) {
    if (!object->schema.empty() && new_names.contains(object->name) &&
        home.Keeps(before, object->id)) {
      return absl::StrCat("the meaning of \"", object->name, "\"");
    }
  }
  return std::nullopt;
}

}  // namespace

bool Home::Keeps(const Catalog& catalog, ObjectId id) const {
  const Object* const object = catalog.Find(id);
  if (object == nullptr || object->temporary()) return false;
  if (object->kind != Object::Kind::kStored && object->kind != Object::Kind::kView &&
      object->kind != Object::Kind::kSequence) {
    return true;
  }
  std::set<ObjectId> seen = {id};
  for (std::vector<ObjectId> open = {id}; !open.empty();) {
    const Table* const table = catalog.FindTable(open.back());
    open.pop_back();
    if (table == nullptr) continue;
    if (tables.contains(table->id)) return true;
    for (const ObjectId source : SourcesOf(catalog, *table)) {
      if (seen.insert(source).second) open.push_back(source);
    }
  }
  return false;
}

// --- The rows ---

Task<absl::StatusOr<Homes>> ReadHomes(txn::ReadOnly* reads) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await reads->Get({HomesKey()}));
  co_return HomesIn(rows);
}

Task<absl::StatusOr<Homes>> LockHomes(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({HomesKey()}, txn::LockMode::kExclusive));
  co_return HomesIn(rows);
}

absl::Status WriteHomes(txn::Transaction* transaction, const Homes& homes) {
  std::string record;
  for (const auto& [region, home] : homes) {
    storage::AppendBytes(region, &record);
    storage::AppendFixed64(home.epoch, &record);
    storage::AppendVarint(home.anchor.value(), &record);
    storage::AppendVarint(home.tables.size(), &record);
    for (const TableId table : home.tables) storage::AppendVarint(table.value(), &record);
  }
  return transaction->Put(HomesKey(), std::move(record));
}

Task<absl::StatusOr<std::optional<Anchor>>> LockAnchor(txn::Transaction* transaction,
                                                       const Home* home) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({AnchorKey(*home)}, txn::LockMode::kExclusive));
  if (!rows.front()) co_return std::nullopt;
  storage::Decoder record(*rows.front());
  const Anchor anchor{.epoch = record.TakeFixed64(),
                      .version = record.TakeVarint(),
                      .lease_end = Timestamp(static_cast<int64_t>(record.TakeFixed64()))};
  CO_RETURN_IF_ERROR(record.Finish("a region's anchor"));
  co_return anchor.epoch == home->epoch ? std::optional(anchor) : std::nullopt;
}

absl::Status WriteAnchor(txn::Transaction* transaction, const Home& home,
                         const std::optional<Anchor>& anchor) {
  if (!anchor) return transaction->Delete(AnchorKey(home));
  std::string record;
  storage::AppendFixed64(anchor->epoch, &record);
  storage::AppendVarint(anchor->version, &record);
  storage::AppendFixed64(static_cast<uint64_t>(anchor->lease_end.nanoseconds()), &record);
  return transaction->Put(AnchorKey(home), std::move(record));
}

Task<absl::Status> GiveUpRegion(std::string region, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(Homes homes, co_await LockHomes(transaction));
  if (homes.erase(region) == 0) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("no schema change waits for region \"", region, "\""));
  }
  co_return WriteHomes(transaction, homes);
}

// --- Schema changes ---

Task<absl::Status> HomeFence::Raise(txn::Transaction* transaction, truetime::TrueTime* truetime,
                                    const Catalog* before, const Catalog* after) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get({HomesKey()}, txn::LockMode::kShared));
  CO_ASSIGN_OR_RETURN(homes_, HomesIn(rows));
  Timestamp last_end = Timestamp::Min();
  for (const auto& [region, home] : homes_) {
    const std::optional<std::string> kept = FindKeptChange(home, *before, *after);
    if (!kept) continue;
    const absl::StatusOr<std::optional<Anchor>> anchor = co_await LockAnchor(transaction, &home);
    if (absl::IsUnavailable(anchor.status())) {
      co_return SqlError(
          {.sqlstate = sqlstate::kCannotConnectNow,
           .message = absl::StrCat("cannot change ", *kept, " while region \"", region,
                                   "\" is out of reach: its nodes may be serving their tables"),
           .hint = absl::StrCat("If all its nodes are dead, run SELECT isochron.give_up_region('",
                                region, "').")});
    }
    CO_RETURN_IF_ERROR(anchor.status());
    locked_.emplace(region, *anchor);
    last_end = std::max(last_end, anchor->value_or(Anchor()).lease_end);
  }
  if (last_end == Timestamp::Min()) co_return absl::OkStatus();
  co_return co_await truetime->WaitUntilAfter(last_end);
}

bool HomeFence::Covers(const Catalog& before, const Catalog& after) const {
  return std::ranges::all_of(homes_, [&](const auto& one) {
    return locked_.contains(one.first) || !FindKeptChange(one.second, before, after);
  });
}

absl::Status HomeFence::Write(txn::Transaction* transaction, uint64_t version) const {
  for (const auto& [region, anchor] : locked_) {
    if (!anchor) continue;
    RETURN_IF_ERROR(WriteAnchor(transaction, homes_.at(region),
                                Anchor{.epoch = anchor->epoch, .version = version}));
  }
  return absl::OkStatus();
}

}  // namespace sql
