#include "shardmaster/kernel/order.h"

#include <cmath>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace shardmaster {

const char* KindName(Order::Kind kind) {
  switch (kind) {
    case Order::Kind::kAddLearner:
      return "add replica";
    case Order::Kind::kPromote:
      return "promote replica";
    case Order::Kind::kRemove:
      return "remove replica";
    case Order::Kind::kLead:
      return "transfer leader";
    case Order::Kind::kSplit:
      return "split";
    case Order::Kind::kMerge:
      return "merge";
    case Order::Kind::kChangeLoop:
      return "change loop";
    case Order::Kind::kDivide:
      return "divide";
    case Order::Kind::kUnite:
      return "unite";
    case Order::Kind::kBeginLocalReads:
      return "begin local reads";
    case Order::Kind::kEndLocalReads:
      return "end local reads";
  }
  return "?";
}

const char* CauseName(Order::Cause cause) {
  switch (cause) {
    case Order::Cause::kByHand:
      return "by hand";
    case Order::Cause::kLoad:
      return "load";
    case Order::Cause::kSize:
      return "size";
    case Order::Cause::kSettings:
      return "settings";
    case Order::Cause::kJoin:
      return "join";
  }
  return "?";
}

std::string ToText(const Order& order, absl::string_view at) {
  std::string text = absl::StrCat("shard ", order.group.value(), ": ", KindName(order.kind));
  if (order.within != storage::KeySet("", "")) {
    absl::StrAppend(&text, " off ", order.within.size(),
                    order.within.size() == 1 ? " range" : " ranges");
  }
  switch (order.kind) {
    case Order::Kind::kAddLearner:
    case Order::Kind::kPromote:
    case Order::Kind::kRemove:
      if (order.role == paxos::MemberRole::kFull) {
        return absl::StrCat(text, " on node ", order.node.value());
      }
      return absl::StrCat(text, " on node ", order.node.value(), " (",
                          paxos::MemberRoleName(order.role), ")");
    case Order::Kind::kLead:
      return absl::StrCat(text, " to node ", order.node.value());
    case Order::Kind::kSplit:
    case Order::Kind::kDivide:
    case Order::Kind::kUnite:
    case Order::Kind::kBeginLocalReads:
    case Order::Kind::kEndLocalReads:
      return at.empty() ? text : absl::StrCat(text, " at ", at);
    case Order::Kind::kMerge:
      return absl::StrCat(text, " with shard ", order.other.value());
    case Order::Kind::kChangeLoop:
      return absl::StrCat(text, " to ", order.loop);
  }
  return text;
}

std::ostream& operator<<(std::ostream& out, const Order& order) {
  return out << ToText(order, absl::StrCat("\"", absl::CHexEscape(order.at), "\""));
}

std::string FormatWeight(double weight) { return absl::StrCat(std::round(10 * weight) / 10); }

}  // namespace shardmaster
