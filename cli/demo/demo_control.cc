#include "cli/demo/demo_control.h"

#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"
#include "cli/common/parse.h"
#include "runtime/base/geography.h"
#include "runtime/base/status_macros.h"
#include "server/experiments/supervisor.h"
#include "server/real_node.h"

namespace cli {
namespace {

constexpr char kDemoUsage[] = R"(\demo ls                    list the nodes and their processes
\demo kill NODE             end a node with SIGKILL
\demo kill leader of TABLE  end the node that leads most of the table's shards
\demo restart [NODE]        start it again, or all dead nodes
\demo add                   start one more node
\demo cut NODE [20s]        disconnect a node from the other nodes for a while
\demo heal NODE             reconnect it now
\demo epsilon 50ms          set the clock uncertainty of all nodes
\demo offset NODE 60ms      make a node's clock wrong; 0 corrects it
\demo delay us eu 80ms      set the round trip between two regions
\demo regions               list the round trips
In a demo with --regions, NODE may be a whole region, such as eu.
)";

absl::StatusOr<std::string> Supervise(const SqlClient& client, const std::string& request) {
  ASSIGN_OR_RETURN(const std::unique_ptr<real::RealWorld> world, server::MakeNobody({}));
  ASSIGN_OR_RETURN(const std::string reply, world->RunUntilDone(server::AskSupervisor(
                                                world.get(), client.address(), request)));
  return reply + "\n";
}

// Finds the node that leads most shards of the table $0 and its partitions, and lists them. A
// partitioned table has no rows of its own, so its shard does not count.
constexpr char kLeaderQuery[] = R"(
WITH RECURSIVE parts (relid) AS (
  SELECT $0::regclass::oid UNION SELECT inhrelid FROM pg_inherits JOIN parts ON inhparent = relid)
SELECT leader, CASE count(*) WHEN 1 THEN 'shard ' ELSE 'shards ' END ||
               string_agg(shard::text, ', ' ORDER BY shard)
FROM isochron.shards
WHERE shard IN (SELECT unnest(shards) FROM isochron.tables JOIN parts USING (relid)
                WHERE relid NOT IN (SELECT partrelid FROM pg_partitioned_table))
GROUP BY leader ORDER BY leader IS NULL, count(*) DESC, min(shard) LIMIT 1)";

// Waits some seconds for a leader, since a shard has none during an election or a hand-over.
absl::StatusOr<ResultTable> AskLeader(SqlClient* client, const std::string& table) {
  for (int pauses = 50;; --pauses) {
    ASSIGN_OR_RETURN(ResultTable found,
                     client->Ask(absl::Substitute(kLeaderQuery, QuotedText(table))));
    if (found.rows.empty() || found.rows[0][0] || pauses == 0) return found;
    RETURN_IF_ERROR(client->Ask("SELECT pg_sleep(0.1)").status());
  }
}

// Returns targets for the other nodes if the client is connected to `node`, and otherwise none.
absl::StatusOr<std::vector<SqlTarget>> RefugesFrom(SqlClient* client, const std::string& node) {
  ASSIGN_OR_RETURN(const ResultTable nodes,
                   client->Ask("SELECT node, sql_address FROM isochron.nodes ORDER BY node"));
  std::vector<SqlTarget> others;
  for (const auto& row : nodes.rows) {
    const std::string address = row[1].value_or("");
    // The nodes of a demo differ in their ports.
    if (row[0] == node && !address.ends_with(":" + client->port())) return std::vector<SqlTarget>();
    if (row[0] == node) continue;
    others.push_back({.address = address,
                      .database = client->database(),
                      .user = client->user(),
                      .password = client->target().password});
  }
  return others;
}

absl::StatusOr<std::string> KillLeader(SqlClient* client, const std::string& table,
                                       const ShellMover& move) {
  RETURN_IF_ERROR(Supervise(*client, "ls").status());
  ASSIGN_OR_RETURN(const ResultTable found, AskLeader(client, table));
  if (found.rows.empty()) return absl::InvalidArgumentError(table + " has no shards");
  if (!found.rows[0][0]) return absl::UnavailableError(table + " has no leader at the moment");
  const std::string node = *found.rows[0][0];
  std::string text =
      absl::StrCat("node ", node, " leads ", found.rows[0][1].value_or(""), " of ", table, "\n");
  ASSIGN_OR_RETURN(const std::vector<SqlTarget> refuges, RefugesFrom(client, node));
  if (!refuges.empty()) {
    if (client->transaction_mark() != '=') {
      return absl::FailedPreconditionError(absl::StrCat(
          "the leader is this shell's node; end the transaction first, or use \\demo kill ", node));
    }
    ASSIGN_OR_RETURN(client, move(refuges));
    absl::StrAppend(&text, "the shell leaves it, for a new session at ", client->address(), "\n");
  }
  ASSIGN_OR_RETURN(const std::string reply, Supervise(*client, "kill " + node));
  return text + reply;
}

bool IsRegion(const std::string& word) { return runtime::CheckRegionName(word).ok(); }

std::string NodeOrRegion(const std::string& word) {
  return (IsRegion(word) ? "region " : "node ") + word;
}

absl::StatusOr<std::string> SetDelay(SqlClient* client, const std::string& a, const std::string& b,
                                     const std::string& length) {
  RETURN_IF_ERROR(runtime::CheckRegionName(a));
  RETURN_IF_ERROR(runtime::CheckRegionName(b));
  ASSIGN_OR_RETURN(const runtime::Duration duration, ParseDuration(length));
  const std::string call = absl::StrFormat("SELECT isochron.set_round_trip('%s', '%s', '%d us')", a,
                                           b, duration.count() / 1000);
  RETURN_IF_ERROR(client->Ask(call).status());
  return absl::StrCat("a round trip between ", a, " and ", b, " takes ", length, "\n");
}

absl::StatusOr<std::string> ListRoundTrips(SqlClient* client) {
  ASSIGN_OR_RETURN(
      const ResultTable pairs,
      client->Ask("SELECT least(region, to_region) || ' - ' || greatest(region, to_region), "
                  "round(1000 * extract(epoch FROM max(added)), 1), "
                  "round(1000 * extract(epoch FROM min(measured)), 1) "
                  "FROM isochron.round_trips GROUP BY 1 ORDER BY 1"));
  std::string text;
  for (const auto& row : pairs.rows) {
    absl::StrAppendFormat(&text, "  %-18s set to %5s ms   %s\n", row[0].value_or(""),
                          row[1].value_or(""),
                          row[2] ? absl::StrFormat("measured %5s ms", *row[2]) : "no answer");
  }
  return text.empty() ? "All nodes are in one place. Try isochron demo --regions us,eu,asia.\n"
                      : text;
}

// Calls a function of server/experiments/faults.h. An empty `node` means all nodes that answer.
absl::Status InjectFault(SqlClient* client, const char* function, const std::string& node,
                         absl::string_view length) {
  if (uint32_t number = 0; !node.empty() && !IsRegion(node) && !absl::SimpleAtoi(node, &number)) {
    return absl::InvalidArgumentError(absl::StrCat("a node is a number, not '", node, "'"));
  }
  const int sign = absl::ConsumePrefix(&length, "-") ? -1 : 1;
  ASSIGN_OR_RETURN(const runtime::Duration duration, ParseDuration(length));
  return client
      ->Ask(absl::StrFormat(
          "SELECT isochron.%s(%s, '%d us')%s", function, node.empty() ? "node" : "'" + node + "'",
          sign * duration.count() / 1000, node.empty() ? " FROM isochron.truetime" : ""))
      .status();
}

}  // namespace

absl::StatusOr<std::string> RunDemoCommand(SqlClient* client, const std::string& arguments,
                                           const ShellMover& move) {
  std::vector<std::string> words =
      absl::StrSplit(arguments, absl::ByAnyChar(" \t;"), absl::SkipEmpty());
  if (words.empty()) return kDemoUsage;
  const auto is = [&words](const char* verb, size_t count) {
    return words[0] == verb && words.size() == count + 1;
  };
  if (words.size() > 3 && words[0] == "kill" && words[1] == "leader" && words[2] == "of")
    return KillLeader(client, absl::StrJoin(words.begin() + 3, words.end(), " "), move);
  if (is("ls", 0) || is("add", 0) || is("kill", 1) || is("restart", 0) || is("restart", 1)) {
    return Supervise(*client, absl::StrJoin(words, " "));
  }
  if (is("regions", 0)) return ListRoundTrips(client);
  if (is("delay", 3)) return SetDelay(client, words[1], words[2], words[3]);
  if (is("cut", 1)) words.emplace_back("20s");
  if (is("cut", 2)) {
    RETURN_IF_ERROR(InjectFault(client, "cut_off", words[1], words[2]));
    return absl::StrCat(NodeOrRegion(words[1]), " is cut off for ", words[2], "\n");
  }
  if (is("heal", 1)) {
    RETURN_IF_ERROR(InjectFault(client, "cut_off", words[1], "0"));
    return absl::StrCat(NodeOrRegion(words[1]), " is connected\n");
  }
  if (is("epsilon", 1)) {
    RETURN_IF_ERROR(InjectFault(client, "set_epsilon", "", words[1]));
    return absl::StrCat("epsilon is ", words[1], "\n");
  }
  if (is("offset", 2)) {
    RETURN_IF_ERROR(InjectFault(client, "set_offset", words[1], words[2]));
    return absl::StrCat("the clock of ", NodeOrRegion(words[1]), " is off by ", words[2], "\n");
  }
  return absl::InvalidArgumentError(
      absl::StrCat("\\demo has no form '", arguments, "'; \\demo alone lists the forms"));
}

}  // namespace cli
