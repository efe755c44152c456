// Board: what all chapters share: the nodes, the messages between them, their clocks, and the words
// for the present step. Nothing on it moves until the reader acts.
#ifndef SIMULATION_PLAYGROUND_BOARD_H_
#define SIMULATION_PLAYGROUND_BOARD_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace simulation::playground {

// Nodes are numbered by their place in Board::nodes.
inline constexpr int kNobody = -1;

struct Node {
  std::string key;  // Names the node in actions.
  std::string name;
  int row = 0;  // The page draws two rows.
  bool may_crash = true;
  bool has_clock = false;
  bool up = true;
  int skew = 0;  // How far the middle of its interval is ahead of true time.
};

struct Link {
  int a;
  int b;
  bool cut = false;
};

struct Message {
  int from;
  int to;
  std::string label;
  std::string detail;
  std::function<void()> arrive;
  int id = 0;
  int sent = 0;       // The step in which it was sent.
  bool held = false;  // It stays until an action names it.
};

struct Step {
  int number = 0;
  std::string action = {};  // The action that repeats this step.
  std::vector<std::string> sentences = {};
  int node = kNobody;                   // Where it happened.
  std::optional<Message> message = {};  // What arrived, or was lost.
  bool lost = false;
};

struct Verdict {
  std::string rule;  // The broken guarantee of docs/internals/protocol.md.
  std::string sentence;
};

struct Board {
  // A node's interval.
  int64_t Earliest(int node) const { return time + nodes[node].skew - epsilon; }
  int64_t Latest(int node) const { return time + nodes[node].skew + epsilon; }
  std::string ClockOf(int node) const;
  const std::string& NameOf(int node) const { return nodes[node].name; }
  // Returns null if the two have no link.
  Link* FindLink(int a, int b);
  // Returns the words that name a message in an action, such as "alice:1".
  std::string AddressOf(const Message& message) const;

  // A message on a cut link or a full network is lost at once.
  void Send(Message message);
  template <typename... Parts>
  void Say(const Parts&... parts) {
    step.sentences.push_back(absl::StrCat(parts...));
  }
  // Ends the run. The first verdict stands.
  void Break(std::string rule, std::string sentence);
  // The same for a guarantee that holds only while the clocks keep their bounds.
  void BreakTimed(std::string rule, std::string sentence);

  std::vector<Node> nodes;
  std::vector<Link> links;
  std::vector<Message> messages;  // Those under way, the oldest first.
  int messages_sent = 0;

  std::string unit;  // "s" or "ms". A chapter without clocks has none.
  int64_t time = 100;
  int epsilon = 0;
  bool clock_has_lied = false;   // An interval has missed true time.
  bool rule_would_help = false;  // With the missing rule, the same moves break nothing.

  Step step;
  std::optional<Verdict> verdict;
};

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_BOARD_H_
