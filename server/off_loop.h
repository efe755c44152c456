// Keeps work that grows with the size of a view away from the shard loops, which renew leases.
//
// A view copies a loop's state in steps, with a Pause between them. All further work on its rows
// goes through OffLoop(): building, naming, merging, encoding and decoding them.
#ifndef SERVER_OFF_LOOP_H_
#define SERVER_OFF_LOOP_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/rpc.h"
#include "runtime/world/world.h"

namespace server {

// A loop works on this many rows at once. That takes less than a millisecond.
inline constexpr size_t kRowsOnLoopMax = 32;

// Lets the loop serve its timers and sockets, which a Yield does only every few dozen times.
inline runtime::SleepAwaiter Pause() { return runtime::SleepFor(runtime::Duration::zero()); }

// Returns the result of `work`, which handles about this many rows. Unless they are few, it runs on
// a helper thread, and its captures are destroyed there.
template <typename Work>
runtime::Task<std::invoke_result_t<Work&>> OffLoop(runtime::World* world, size_t rows, Work work) {
  if (rows <= kRowsOnLoopMax) co_return work();
  auto once = [kept = std::optional<Work>(std::move(work))]() mutable {
    auto result = (*kept)();
    kept.reset();
    return result;
  };
  co_return co_await runtime::RunBlocking(&world->blocking(), std::move(once),
                                          runtime::Blocks::kForClient);
}

// Like runtime::Call(), for a reply that may be long. Returns what `convert` makes of the reply.
template <typename Result, typename Request, typename Reply>
runtime::Task<absl::StatusOr<Result>> CallForRows(
    runtime::World* world, runtime::Method<Request, Reply> method, runtime::NodeId node,
    Request request, runtime::Duration timeout,
    std::type_identity_t<std::function<absl::StatusOr<Result>(Reply)>> convert) {
  constexpr size_t kRowBytes = 64;
  CO_ASSIGN_OR_RETURN(
      std::string bytes,
      co_await world->network().Call(node, method.path, request.SerializeAsString(), timeout));
  const size_t rows = bytes.size() / kRowBytes;
  auto decode = [method, node, bytes = std::move(bytes),
                 convert = std::move(convert)]() -> absl::StatusOr<Result> {
    ASSIGN_OR_RETURN(Reply reply, runtime::ParseReply(method, node, bytes));
    return convert(std::move(reply));
  };
  co_return co_await OffLoop(world, rows, std::move(decode));
}

using EncodedReply = runtime::Task<absl::StatusOr<std::string>>;

inline EncodedReply RefuseMalformed(const char* path) {
  co_return absl::InvalidArgumentError(absl::StrCat("the request of ", path, " is malformed"));
}

// Like runtime::Serve() on the current loop, for a handler that encodes its long reply itself.
template <typename Request, typename Reply>
[[nodiscard]] runtime::Network::Registration ServeRows(
    runtime::World* world, runtime::Method<Request, Reply> method,
    std::type_identity_t<std::function<EncodedReply(Request)>> handler) {
  return world->network().Serve(
      method.path, &runtime::Executor::Current(),
      [method, handler = std::move(handler)](runtime::NodeId, const std::string& bytes) {
        Request request;
        return request.ParseFromString(bytes) ? handler(std::move(request))
                                              : RefuseMalformed(method.path);
      });
}

}  // namespace server

#endif  // SERVER_OFF_LOOP_H_
