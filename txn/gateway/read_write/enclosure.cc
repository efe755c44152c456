#include "txn/gateway/read_write/enclosure.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/tasks/executor.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/read_write/read_write.h"

namespace txn {

namespace {

ReadWrite* FindOpenTransaction(const GatewayCore& core, const TransactionId& id) {
  const auto found = core.transactions().find(id);
  return found != core.transactions().end() ? found->second : nullptr;
}

LocalOuters ListAsOuter(const GatewayCore* core, const std::optional<TransactionId>& id) {
  const ReadWrite* const transaction = id ? FindOpenTransaction(*core, *id) : nullptr;
  // A transaction without locks is in no deadlock.
  if (transaction == nullptr || transaction->ledger().groups().empty()) return {};
  // The loop gets this message before the end of the work, so the gateway still exists.
  const auto abort = [core, victim = *id,
                      loop = &runtime::Executor::Current()](const absl::Status& why) {
    loop->Post([core, victim, why] {
      if (ReadWrite* const open = FindOpenTransaction(*core, victim)) open->Abort(why);
    });
  };
  return {{transaction->AsOuter(), abort}};
}

}  // namespace

Callers::Ticket Callers::Capture(const Gateway* gateway, const runtime::CancelScope* scope) {
  if (gateway == nullptr) return nullptr;
  return std::make_shared<const LocalOuters>(Enclosure::OutersOf(gateway->core(), scope));
}

void Callers::Add(const Ticket& ticket) {
  std::erase_if(tickets_, [](const auto& one) { return one.expired(); });
  tickets_.push_back(ticket);
}

LocalOuters Callers::List() const {
  LocalOuters all;
  for (const std::weak_ptr<const LocalOuters>& ticket : tickets_) {
    if (const Ticket live = ticket.lock()) all.insert(all.end(), live->begin(), live->end());
  }
  return all;
}

Enclosure::Enclosure(const Gateway* gateway, const runtime::CancelScope* scope,
                     const Callers* callers)
    : Enclosure(gateway, scope,
                [callers] { return callers != nullptr ? callers->List() : LocalOuters(); }) {}

Enclosure::Enclosure(const Gateway* gateway, const runtime::CancelScope* scope,
                     const std::optional<TransactionId>* id)
    : Enclosure(gateway, scope, [core = &gateway->core(), id] { return ListAsOuter(core, *id); }) {}

Enclosure::Enclosure(const Gateway* gateway, const runtime::CancelScope* scope,
                     std::function<LocalOuters()> list)
    : core_(gateway->core()),
      scope_(*scope),
      list_(std::move(list)),
      position_(core_.enclosures().size()) {
  core_.enclosures().push_back(this);
}

Enclosure::~Enclosure() {
  std::vector<Enclosure*>& all = core_.enclosures();
  all.back()->position_ = position_;
  all[position_] = all.back();
  all.pop_back();
}

LocalOuters Enclosure::OutersOf(const GatewayCore& core, const runtime::CancelScope* scope) {
  LocalOuters outers;
  for (const Enclosure* const enclosure : core.enclosures()) {
    if (scope == nullptr || !enclosure->scope_.Contains(scope)) continue;
    std::ranges::move(enclosure->list_(), std::back_inserter(outers));
  }
  return outers;
}

}  // namespace txn
