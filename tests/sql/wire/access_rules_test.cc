// Tests which access rule applies to a client's address.
#include "sql/engine/wire/access_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/runtime/memory_stream.h"

namespace sql::wire {
namespace {

// Returns the authentication that the rules require of `peer`, or "refused".
std::string Decide(const std::vector<std::string>& rules, const std::string& peer,
                   bool local = false) {
  const auto client = runtime::MemoryStream::MakePair({.local = local, .peer = peer}).first;
  const AccessRules parsed = *AccessRules::Parse(rules);
  const AccessRule* const rule = parsed.Find(*client);
  if (rule == nullptr) return "refused";
  return absl::StrCat(rule->password ? "password" : "trust", rule->tls ? " tls" : "");
}

TEST(AccessRules, TheFirstMatchingRuleApplies) {
  const std::vector<std::string> rules = {"local trust", "10.1.0.0/16 password",
                                          "10.0.0.0/8 password tls", "fd00::/9 trust tls"};
  EXPECT_EQ(Decide(rules, "127.0.0.1:1", /*local=*/true), "trust");
  EXPECT_EQ(Decide(rules, "10.1.2.3:1"), "password");
  EXPECT_EQ(Decide(rules, "[::ffff:10.1.2.3]:1"), "password");
  EXPECT_EQ(Decide(rules, "10.2.2.3:1"), "password tls");
  EXPECT_EQ(Decide(rules, "[fd7f::1]:1"), "trust tls");
  EXPECT_EQ(Decide(rules, "[fd80::1]:1"), "refused");
  EXPECT_EQ(Decide(rules, "192.168.1.1:1"), "refused");
}

TEST(AccessRules, OneAddressIsANetworkToo) {
  EXPECT_EQ(Decide({"192.168.1.7 trust"}, "192.168.1.7:1"), "trust");
  EXPECT_EQ(Decide({"192.168.1.7 trust"}, "192.168.1.6:1"), "refused");
  EXPECT_EQ(Decide({"0.0.0.0/0 trust"}, "8.8.8.8:1"), "trust");
  EXPECT_EQ(Decide({"0.0.0.0/0 trust"}, "[fd00::1]:1"), "refused");
}

TEST(AccessRules, RemoteClientsNeedAPasswordAndTlsByDefault) {
  EXPECT_EQ(Decide(AccessRules::Defaults(), "127.0.0.1:1", /*local=*/true), "trust");
  EXPECT_EQ(Decide(AccessRules::Defaults(), "10.1.2.3:1"), "password tls");
}

TEST(AccessRules, MalformedRulesAreRefused) {
  for (const char* wrong :
       {"", "all", "all pasword", "everybody trust", "all trust ssl", "10.1.0.0/33 trust",
        "10.1.0/16 trust", "10.1.0.0/ trust", "fd00::/129 trust", "all password tls please"}) {
    EXPECT_FALSE(AccessRules::Parse({wrong}).ok()) << wrong;
  }
}

}  // namespace
}  // namespace sql::wire
