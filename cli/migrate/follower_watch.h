// FollowerWatch: waits for the side that follows the other by a subscription.
//
// A wait prints the error of a follower as soon as there is one. It ends with that error if the
// follower stays stuck for some seconds. The subscription goes on trying.
//
// Concurrency: calls block.
#ifndef CLI_MIGRATE_FOLLOWER_WATCH_H_
#define CLI_MIGRATE_FOLLOWER_WATCH_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

class FollowerWatch {
 public:
  // `name` is that of the subscription, of its slot and of its publication.
  FollowerWatch(Side* postgresql, Side* isochron, std::string name, bool isochron_follows)
      : postgresql_(*postgresql),
        isochron_(*isochron),
        name_(std::move(name)),
        isochron_follows_(isochron_follows) {}

  // Only Isochron makes a first copy.
  absl::Status AwaitFirstCopy();
  // Waits until the follower has all commits before `lsn`. With `writes_wait`, it gives up after 30
  // seconds. Otherwise it does so after ten minutes without progress.
  absl::Status AwaitPosition(const std::string& lsn, bool writes_wait = false);
  // The same for all commits so far.
  absl::Status AwaitPresent(bool writes_wait = false);

 private:
  Side& leader() { return isochron_follows_ ? postgresql_ : isochron_; }
  // These are called for each poll. `seconds` have passed since the last progress.
  absl::Status CheckIsochron(double seconds);
  absl::Status CheckPostgresql(double seconds);
  void TellOnce(const std::string& text);

  Side& postgresql_;
  Side& isochron_;
  const std::string name_;
  const bool isochron_follows_;
  double last_healthy_ = 0;    // The value of `seconds` when the follower last had no trouble.
  bool has_searched_ = false;  // FindFailingChange() has run since the last progress.
  std::string told_;
};

// Drops the subscription `name` if `follower` has it, also if its slot in `leader` is gone.
absl::Status DropFollowing(Side* follower, Side* leader, const std::string& name);

}  // namespace cli

#endif  // CLI_MIGRATE_FOLLOWER_WATCH_H_
