// LockClients: three transactions at one real lock table. They remember what the table has told
// them, and judge it by that alone (TX-LOCKS). Transaction 0 is the oldest.
#ifndef SIMULATION_EXPLORER_LOCK_CLIENTS_H_
#define SIMULATION_EXPLORER_LOCK_CLIENTS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "simulation/explorer/fingerprint.h"
#include "txn/kernel/lock_table.h"

namespace simulation::explorer {

struct LockPlan {
  const char* name;
  txn::OnConflict on_conflict;
  std::vector<txn::Lock> menu;  // A request asks for one of these.
  size_t locks_max;             // The limit on all locks that are held or awaited at a time.
};

struct LockEvent {
  enum class Kind : uint8_t { kAcquire, kCancel, kPrepare, kRelease };

  Kind kind;
  uint8_t client;
  uint8_t lock = 0;  // An index into the menu.
};

std::string DescribeLock(const txn::Lock& lock);

class LockClients {
 public:
  // `plan` outlives the clients.
  LockClients(const LockPlan* plan, txn::Without without)
      : plan_(*plan), table_({.without = without}) {}

  std::vector<LockEvent> Possible() const;
  void Take(const LockEvent& event);
  // Takes the event, and returns a violation or "".
  std::string TakeAndJudge(const LockEvent& event);

  Fingerprint fingerprint() const;
  size_t waiting() const { return table_.waiting(); }

 private:
  static constexpr uint8_t kClients = 3;
  struct Client {
    uint32_t held = 0;  // A bit for each lock of the menu.
    std::optional<uint8_t> wants;
    bool prepared = false;
    bool wounded = false;
  };

  bool Collide(uint8_t lock, uint8_t other) const;
  bool HoldsAgainst(const Client& holder, uint8_t lock) const;
  // Whether a request of `client` for `lock` must stand behind the request of `other`.
  bool StandsBehind(uint8_t client, const Client& holding, uint8_t lock, uint8_t other) const;
  std::string JudgeHolder(uint8_t client, const Client& before) const;
  std::string JudgeWaiter(uint8_t client) const;

  const LockPlan& plan_;
  txn::LockTable table_;
  std::array<Client, kClients> clients_;
};

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_LOCK_CLIENTS_H_
