// IdLedger: one system row that hands out a database's transaction ids, and lists the open ones.
//
// Guarantee:   an id enters the row before anybody sees it. Its transaction removes it in its own
//              commit, and cannot commit otherwise. So a read of the row at any timestamp tells
//              exactly which ids have their writes visible there (TX-ID-LEDGER).
// Rollbacks:   write nothing. An open transaction locks a key of its own, its *token*. Sweep()
//              records the ids with free tokens as aborted.
// Concurrency: the gateway's loop. The object must outlive its tasks.
#ifndef SQL_ENGINE_COORDINATION_ID_LEDGER_H_
#define SQL_ENGINE_COORDINATION_ID_LEDGER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/types/numbers/transaction_types.h"
#include "txn/gateway/gateway.h"

namespace sql {

class IdLedger {
 public:
  struct State {
    uint64_t revision = 0;                   // The database's revision when `next` last jumped.
    uint64_t next = 0;                       // 0 if the row does not exist.
    uint64_t known_from = 0;                 // The outcomes of lower ids are forgotten.
    std::map<uint64_t, uint64_t> open = {};  // The token of each id.
    std::set<uint64_t> aborted = {};

    IdSnapshot AsSnapshot() const;
  };

  IdLedger(txn::Gateway* gateway, const Object& database)
      : gateway_(*gateway), database_(database.id), revision_(database.revision) {}

  // Whether the state accounts for all ids. Tracking may have been off at an earlier revision of
  // the database. Draw() brings the row up to date.
  bool IsComplete(const State& state) const {
    return state.next != 0 && state.revision >= revision_;
  }

  runtime::Task<absl::StatusOr<State>> Read(txn::ReadBound bound) const;
  // Returns the id for `token`, which is unique: the open one of an earlier attempt, or else a new
  // one. Without a `holder`, the id counts as committed at once. `above` exceeds all untracked ids.
  runtime::Task<absl::StatusOr<uint64_t>> Draw(txn::Transaction* holder, uint64_t token,
                                               uint64_t above) const;
  // Call this last before the holder commits. Fails with ABORTED if a sweep has ended the id.
  runtime::Task<absl::Status> Close(txn::Transaction* holder, uint64_t id) const;
  // Returns the newest state.
  runtime::Task<absl::StatusOr<State>> Sweep() const;

 private:
  txn::Key RowKey() const;
  txn::Key KeyOfToken(uint64_t token) const;
  runtime::Task<absl::StatusOr<State>> Lock(txn::Transaction* transaction) const;
  runtime::Task<absl::Status> DrawIn(txn::Transaction* transaction, std::optional<uint64_t> token,
                                     uint64_t above, uint64_t* id) const;
  runtime::Task<absl::Status> SweepIn(txn::Transaction* transaction, State seen,
                                      State* swept) const;

  txn::Gateway& gateway_;
  const ObjectId database_;
  const uint64_t revision_;
};

}  // namespace sql

#endif  // SQL_ENGINE_COORDINATION_ID_LEDGER_H_
