// Story: runs a scenario file's commands on the replicas of one group, and reports the events as
// text. tests/paxos/scenarios/README.md lists the commands.
#ifndef TESTS_PAXOS_KERNEL_STORY_H_
#define TESTS_PAXOS_KERNEL_STORY_H_

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "tests/paxos/kernel/node.h"
#include "tests/paxos/kernel/watchers.h"

namespace paxos {

class Story {
 public:
  // Runs one command and returns its output lines.
  std::string Do(const std::string& line);
  // Whether a rule was violated although the story disabled none.
  bool failed() const { return failed_; }

 private:
  using Words = std::vector<std::string>;

  struct Actor {
    explicit Actor(KernelNode made) : node(std::move(made)) {}

    KernelNode node;
    Duration offset{};
    Duration epsilon{5};
    bool time_safe = true;
    bool slow_disk = false;
    // The previous interval (TT-MONOTONE).
    truetime::Interval last{Timestamp::Min(), Timestamp::Min()};
    Role role = Role::kFollower;  // The role last printed.
    std::optional<Fetch> fetch;
  };

  // Selects messages in flight by sender ("from 1"), receiver ("to 2") and kind.
  struct Filter {
    std::optional<ReplicaId> from;
    std::optional<ReplicaId> to;
    std::string kind;

    bool Matches(const Message& message) const;
  };

  // --- Commands ---
  void Group(const Words& words);
  void Clock(const Words& words);
  void Tick(const Words& words);
  void Carry(const Words& words);
  void Save(const Words& words);
  void Restart(const Words& words);
  void Propose(const Words& words);
  void Reconfigure(const Words& words);
  void Learn(const Words& words);
  void Run(const Words& words);
  void State();

  Actor& Named(const std::string& word);
  std::vector<Actor*> NamedOrAll(const Words& words, size_t from);
  static Filter ParseFilter(const Words& words);
  void AddActor(KernelDisk disk);
  Moment Now(Actor& actor);
  void DeliverAll(const Filter& filter);
  void Deliver(const Message& message);
  bool Teach(Actor& actor, Actor& source);
  // Executes and prints the kernel's pending effects.
  void Settle(Actor& actor);
  void Persist(Actor& actor);
  void TellSave(const Actor& actor, const paxos::Save& save, const char* how);
  void Look();
  template <typename... Parts>
  void Say(const Parts&... parts);
  // Prints a detail, except during commands with brief output, such as `run`.
  template <typename... Parts>
  void Whisper(const Parts&... parts);

  ReplicaOptions options_;
  std::map<ReplicaId, std::unique_ptr<Actor>> actors_;
  std::optional<KernelWatchers> watchers_;
  std::list<Message> under_way_;
  Timestamp now_{1000};
  bool quiet_ = false;
  bool failed_ = false;
  bool rule_is_off_ = false;
  bool told_violation_ = false;
  std::ostringstream out_;
};

}  // namespace paxos

#endif  // TESTS_PAXOS_KERNEL_STORY_H_
