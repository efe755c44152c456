#include "sql/engine/wire/authentication.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/roles/scram.h"
#include "sql/engine/types/error.h"

namespace sql::wire {
namespace {

using runtime::Task;

// Reads the client's next SASL message, which is valid until the channel is used again.
Task<absl::StatusOr<ClientMessage>> NextProof(ClientChannel* channel) {
  CO_RETURN_IF_ERROR(co_await channel->Flush());
  CO_ASSIGN_OR_RETURN(const ClientMessage message, co_await channel->Next());
  if (message.type == ClientMessageType::kPassword) co_return message;
  if (message.type == ClientMessageType::kTerminate) {
    co_return absl::UnavailableError("the client has closed the connection");
  }
  co_return SqlError(
      sqlstate::kProtocolViolation,
      absl::StrCat("expected SASL response, got message type ", static_cast<int>(message.type)));
}

Task<absl::Status> AskForPassword(ClientChannel* channel, std::string user, ScramVerifier verifier,
                                  std::string nonce) {
  std::string binding = channel->stream().ChannelBinding();
  std::vector<std::string> mechanisms;
  if (!binding.empty()) mechanisms.emplace_back(kScramPlusMechanism);
  mechanisms.emplace_back(kScramMechanism);
  channel->out().AuthenticationSasl(mechanisms);
  ScramExchange exchange(std::move(verifier), std::move(nonce), std::move(binding));
  CO_ASSIGN_OR_RETURN(const ClientMessage first, co_await NextProof(channel));
  CO_ASSIGN_OR_RETURN(const SaslInitialResponse response, ReadSaslInitialResponse(first.body));
  CO_ASSIGN_OR_RETURN(const std::string question,
                      exchange.First(response.data, response.mechanism));
  channel->out().AuthenticationSaslContinue(question);
  CO_ASSIGN_OR_RETURN(const ClientMessage last, co_await NextProof(channel));
  CO_ASSIGN_OR_RETURN(const ScramExchange::Verdict verdict, exchange.Final(last.body));
  if (!verdict.proven) {
    co_return SqlError(sqlstate::kInvalidPassword,
                       absl::StrCat("password authentication failed for user \"", user, "\""));
  }
  channel->out().AuthenticationSaslFinal(verdict.answer);
  co_return absl::OkStatus();
}

// Returns the role's verifier. If there is none, returns a fake verifier that no password matches.
ScramVerifier VerifierOf(const std::optional<Role>& role, const std::string& user,
                         const Secrets& secrets) {
  if (role.has_value()) {
    const absl::StatusOr<ScramVerifier> verifier = ParseScramVerifier(role->verifier);
    if (verifier.ok()) return *verifier;
  }
  return secrets.VerifierOfNobody(user);
}

absl::Status NeedsTls(const runtime::ByteStream& client) {
  if (client.can_start_tls()) {
    return SqlError({.sqlstate = sqlstate::kInvalidAuthorization,
                     .message = "this server takes clients from your address only with TLS",
                     .hint = "Connect with sslmode=require."});
  }
  return SqlError(
      {.sqlstate = sqlstate::kInvalidAuthorization,
       .message =
           "this server takes clients from your address only with TLS, and has no certificate",
       .hint = "Start it with --certificate and --key, or with an --allow that asks for no TLS."});
}

}  // namespace

Task<absl::Status> Authenticate(ClientChannel* channel, std::string user, const AccessRules* rules,
                                Database* database, Secrets* secrets) {
  const runtime::ByteStream& stream = channel->stream();
  const AccessRule* const rule = rules->Find(stream);
  if (rule == nullptr) {
    co_return SqlError({.sqlstate = sqlstate::kInvalidAuthorization,
                        .message = "this server takes no clients from your address",
                        .hint = "Add an --allow rule for this address."});
  }
  if (rule->tls && !stream.tls()) co_return NeedsTls(stream);
  if (rule->password) {
    CO_ASSIGN_OR_RETURN(const std::optional<Role> role, co_await database->FindRole(user));
    CO_RETURN_IF_ERROR(
        co_await AskForPassword(channel, user, VerifierOf(role, user, *secrets), secrets->Nonce()));
    if (!role.has_value() || !role->can_login) {
      co_return SqlError(sqlstate::kInvalidAuthorization,
                         absl::StrCat("role \"", user, "\" is not permitted to log in"));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql::wire
