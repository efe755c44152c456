#include "simulation/playground/board.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace simulation::playground {

std::string Board::ClockOf(int node) const {
  return absl::StrCat("[", Earliest(node), ", ", Latest(node), "]");
}

Link* Board::FindLink(int a, int b) {
  for (Link& link : links) {
    if ((link.a == a && link.b == b) || (link.a == b && link.b == a)) return &link;
  }
  return nullptr;
}

std::string Board::AddressOf(const Message& message) const {
  int place = 1;
  for (const Message& other : messages) {
    if (other.from == message.from && other.to == message.to && other.id < message.id) ++place;
  }
  return absl::StrCat(nodes[message.from].key, ":", nodes[message.to].key,
                      place == 1 ? "" : absl::StrCat(":", place));
}

void Board::Send(Message message) {
  if (FindLink(message.from, message.to)->cut)
    return Say("The cut link loses ", message.label, " for ", NameOf(message.to), ".");
  constexpr size_t kUnderWayMax = 100;
  if (messages.size() == kUnderWayMax)
    return Say("The network is full, and loses ", message.label, " for ", NameOf(message.to), ".");
  message.id = ++messages_sent;
  message.sent = step.number;
  messages.push_back(std::move(message));
}

void Board::Break(std::string rule, std::string sentence) {
  if (!verdict) verdict = {std::move(rule), std::move(sentence)};
}

void Board::BreakTimed(std::string rule, std::string sentence) {
  if (clock_has_lied && !rule_would_help)
    sentence += " A clock was wrong by more than ε. No rule can make up for that (TT-CONTAINS).";
  Break(std::move(rule), std::move(sentence));
}

}  // namespace simulation::playground
