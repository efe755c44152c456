#include "server/console/console.h"

#include <functional>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "server/console/guard.h"
#include "server/console/history_json.h"
#include "server/console/page_files.h"
#include "server/experiments/supervisor.h"
#include "server/node_builtins.h"
#include "server/off_loop.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/session/database.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "txn/gateway/session_errors.h"

namespace server {

using nlohmann::json;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr runtime::Duration kViewTimeout = 2s;
constexpr runtime::Duration kQueryTimeout = 60s;
constexpr runtime::Duration kCatalogTimeout = 500ms;

Task<HttpResponse> ServeFile(PageFile file) {
  const char* const type = file.name.ends_with(".js")    ? "text/javascript"
                           : file.name.ends_with(".css") ? "text/css"
                           : file.name.ends_with(".svg") ? "image/svg+xml"
                                                         : "text/html";
  // The policy forbids foreign files, framing, and every way to turn a string into markup.
  co_return HttpResponse{.type = absl::StrCat(type, "; charset=utf-8"),
                         .body = std::string(file.text),
                         .headers = {{"Content-Security-Policy",
                                      "default-src 'self'; base-uri 'none'; form-action 'none'; "
                                      "frame-ancestors 'none'; require-trusted-types-for 'script'"},
                                     {"X-Content-Type-Options", "nosniff"}}};
}

absl::StatusOr<std::map<std::string, std::string>> ParseFields(const std::string& body) {
  const absl::Status malformed =
      absl::InvalidArgumentError("The request must be a JSON object of strings.");
  const json object = json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!object.is_object()) return malformed;
  std::map<std::string, std::string> fields;
  for (const auto& [name, value] : object.items()) {
    if (!value.is_string()) return malformed;
    fields[name] = value.get<std::string>();
    RETURN_IF_ERROR(sql::CheckText(fields[name]));
  }
  return fields;
}

int HttpStatusOf(const absl::Status& status) {
  if (status.ok()) return 200;
  if (absl::IsUnauthenticated(status)) return 401;
  if (absl::IsPermissionDenied(status)) return 403;
  if (absl::IsAborted(status)) return 409;
  if (txn::IsOverload(status)) return 503;
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ? 503 : 400;
}

// Converts a value of a view. Times become JavaScript's milliseconds.
json ValueToJson(const sql::Type& type, const sql::Datum& value) {
  constexpr double kYear2000 = 946'684'800'000;
  if (value.is_null()) return nullptr;
  if (type.array) {
    json elements = json::array();
    for (const sql::Datum& element : value.array().elements)
      elements.push_back(ValueToJson({.id = type.id}, element));
    return elements;
  }
  switch (type.id) {
    case sql::TypeId::kBoolean:
      return value.boolean();
    case sql::TypeId::kInteger:
    case sql::TypeId::kBigint:
      return value.integer();
    case sql::TypeId::kDouble:
      return value.real();
    case sql::TypeId::kTimestamptz:
      return kYear2000 + static_cast<double>(value.integer()) / 1000;
    case sql::TypeId::kInterval:
      return static_cast<double>(value.interval().microseconds) / 1000;
    default:
      return sql::ToText(type, value, {});
  }
}

json RowsToJson(const sql::Table* view, const std::vector<sql::Row>& rows) {
  json objects = json::array();
  for (const sql::Row& row : rows) {
    json& object = objects.emplace_back();
    for (size_t i = 0; i < row.size(); ++i)
      object[view->columns[i].name] = ValueToJson(view->columns[i].type, row[i]);
  }
  return objects;
}

void CancelStatement(Login* login) {
  if (login->busy == nullptr) return;
  login->busy->Cancel(
      sql::SqlError(sql::sqlstate::kQueryCancelled, "canceling statement due to user request"));
}

}  // namespace

Console::Console(ConsoleBase base, const std::string& secret)
    : base_(std::move(base)),
      logins_(base_.world, base_.database, base_.sql_loop, secret),
      catalog_(
          std::make_shared<sql::Catalog>(0, std::vector<std::shared_ptr<const sql::Table>>())) {}

void Console::AddTo(HttpServer* http) {
  const std::string folder = "/console/";
  for (const PageFile& file : PageFiles()) {
    http->AddPage(file.name == "index.html" ? "/" : folder + std::string(file.name),
                  [file](const HttpRequest&) { return ServeFile(file); });
  }
  const auto add = [&](const char* name, Action action) {
    http->AddAction(folder + name, [this, action](HttpRequest request) {
      return Answer(action, std::move(request));
    });
  };
  add("login", &Console::LogIn);
  add("logout", &Console::LogOut);
  add("node", &Console::Describe);
  add("views", &Console::ReadViews);
  add("sql", &Console::RunSql);
  add("query", &Console::Query);
  add("history", &Console::ReadHistory);
  add("cancel", &Console::Cancel);
  add("reset", &Console::Reset);
  add("experiment", &Console::Experiment);
}

Task<HttpResponse> Console::Answer(Action action, HttpRequest request) {
  absl::StatusOr<json> reply = co_await Dispatch(action, std::move(request));
  const int status = HttpStatusOf(reply.status());
  json body =
      reply.ok() ? *std::move(reply) : json{{"message", std::string(reply.status().message())}};
  // A large reply would hold up the loop.
  std::string text =
      co_await runtime::RunBlocking(&base_.world->blocking(), [body = std::move(body)]() mutable {
        return json(std::move(body)).dump(-1, ' ', false, json::error_handler_t::replace);
      });
  co_return HttpResponse{.status = status, .type = "application/json", .body = std::move(text)};
}

Console::Reply Console::Dispatch(Action action, HttpRequest request) {
  CO_RETURN_IF_ERROR(CheckConsoleOrigin(request));
  absl::StatusOr<std::map<std::string, std::string>> fields = ParseFields(request.body);
  Login* login = nullptr;
  if (action != &Console::LogIn) {
    const std::string token(request.Header("x-isochron-token"));
    const bool names_database = fields.ok() && fields->contains("database");
    CO_RETURN_IF_ERROR(co_await ConfirmLogin(
        &request, token, names_database ? fields->at("database") : kConsoleDatabase));
    login = logins_.Find(token);
    if (login == nullptr) co_return NotLoggedIn();
  }
  CO_RETURN_IF_ERROR(fields.status());
  co_return co_await (this->*action)({*std::move(fields), &request, request.client->peer(), login});
}

Task<absl::StatusOr<std::optional<sql::Role>>> Console::ReadRole(std::string user) {
  CO_RETURN_IF_ERROR(base_.ready());
  CO_ASSIGN_OR_RETURN(
      catalog_,
      co_await runtime::WithTimeout(
          kCatalogTimeout, runtime::RunOn(base_.sql_loop, base_.database->NewestCatalog())));
  co_return co_await runtime::WithTimeout(
      kCatalogTimeout, runtime::RunOn(base_.sql_loop, base_.database->FindRole(std::move(user))));
}

// --- SQL ---

Console::Reply Console::LogOut(Call call) {
  call.login->ended = true;
  return Cancel(std::move(call));
}

Console::Reply Console::RunSql(Call call) {
  call.fields.try_emplace("database", kConsoleDatabase);
  return logins_.RunSql(call.login, call.fields["database"], call.fields["text"],
                        call.fields["in_transaction"] == "true");
}

// The panels must not disturb the tab's session, so each of their queries gets its own.
// NOLINTNEXTLINE(readability-make-member-function-const): all actions have one type.
Console::Reply Console::Query(Call call) {
  call.fields.try_emplace("database", kConsoleDatabase);
  SqlBox box(base_.database, call.login->user, call.client_address);
  co_return co_await runtime::WithTimeout(
      kQueryTimeout,
      runtime::RunOn(base_.sql_loop, box.RunOnce(call.fields["database"], call.fields["text"])));
}

Console::Reply Console::Cancel(Call call) {
  CancelStatement(call.login);
  co_return json::object();
}

Console::Reply Console::Reset(Call call) {
  CancelStatement(call.login);
  co_await logins_.ResetSession(call.login);
  co_return json::object();
}

// --- The state of the cluster ---

Console::Reply Console::Describe(Call call) {
  json reply = {{"node", base_.world->node().value()},
                {"not_ready", std::string(base_.ready().message())},
                {"gave_password", call.login->proof.asks_for_secret()},
                {"enforces_rights", catalog_->enforces_rights()},
                {"sees_everything",
                 sql::Rights(*catalog_, call.login->user).HasRightsOf(sql::kReadAllStatsRole)},
                {"experiments", base_.faults->allowed()},
                {"faults", json::object()}};
  for (const auto& [node, record] : base_.directory->known().nodes()) {
    reply["consoles"][absl::StrCat(node.value())] = record.http_address;
  }
  if (!base_.faults->allowed()) co_return reply;
  for (const Faults::Injected& fault : co_await base_.faults->List()) {
    reply["faults"][absl::StrCat(fault.node.value())] = {{"offset", fault.offset / 1.0ms},
                                                         {"cut_for", fault.cut_for / 1.0ms}};
  }
  co_return reply;
}

Console::Reply Console::ReadViews(Call call) {
  const std::set<std::string> names = absl::StrSplit(call.fields["names"], ',');
  std::vector<Task<json>> reads;
  for (const std::string& name : names) {
    const sql::Table* const view = NodeBuiltins().FindView("isochron", name);
    if (view == nullptr) co_return absl::NotFoundError("There is no view isochron." + name);
    reads.push_back(ReadView(view, call.login->user));
  }
  std::vector<json> views = co_await runtime::WhenAll(std::move(reads));
  json reply;
  for (size_t i = 0; const std::string& name : names) reply[name] = std::move(views[i++]);
  co_return reply;
}

// Returns an object for each row, or null if the user may not read the view, or if it cannot be
// read at the moment.
Task<json> Console::ReadView(const sql::Table* view, std::string user) {
  const std::shared_ptr<const sql::Catalog> catalog = catalog_;
  if (!sql::Rights(*catalog, user).Require(*view, sql::privilege::kSelect).ok()) co_return json();
  auto rows = co_await runtime::WithTimeout(kViewTimeout, base_.read_view(view, catalog.get()));
  if (!rows.ok()) co_return json();
  const size_t count = rows->size();
  co_return co_await OffLoop(base_.world, count,
                             std::bind_front(&RowsToJson, view, *std::move(rows)));
}

Console::Reply Console::ReadHistory(Call call) {
  if (!sql::Rights(*catalog_, call.login->user).HasRightsOf(sql::kReadAllStatsRole))
    co_return absl::PermissionDeniedError("The history is shown to members of pg_monitor.");
  uint32_t seconds = 0;
  if (!absl::SimpleAtoi(call.fields["seconds"], &seconds))
    co_return absl::InvalidArgumentError("The field seconds must be a number.");
  const int64_t now = base_.monitor->Now();
  json reply = {{"now", 1000 * now}, {"shards", json::array()}};
  for (const Figure& figure : Figures()) reply["figures"].push_back(figure.name);
  const bool of_heat = call.fields.contains("heat");
  std::map<storage::Key, uint64_t> shards;
  for (const auto& [group, shard] : base_.directory->known().shards()) {
    if (!of_heat) break;
    for (const storage::KeyRange& range : shard.descriptor.keys)
      shards[range.start] = group.value();
  }
  Heat rows;
  for (const auto& [start, shard] : shards) {
    rows.push_back({start});
    reply["shards"].push_back(shard);
  }
  reply["frames"] = co_await runtime::RunBlocking(
      &base_.world->blocking(),
      [frames = base_.monitor->history()->Last(seconds, now), of_heat, rows = std::move(rows)] {
        return of_heat ? HeatToJson(frames, rows) : FiguresToJson(frames);
      });
  co_return reply;
}

Console::Reply Console::Experiment(Call call) {
  if (!base_.faults->allowed())
    co_return absl::PermissionDeniedError("This node runs without --experiments.");
  if (!sql::Rights(*catalog_, call.login->user).is_superuser())
    co_return absl::PermissionDeniedError("Only a superuser may run experiments.");
  const std::string& name = call.fields["name"];
  const std::string& node = call.fields["node"];
  Task<absl::StatusOr<std::string>> experiment =
      name == "set_round_trip"
          ? base_.faults->SetRoundTrip(node, call.fields["other"], call.fields["value"])
      : Faults::Named(name)
          ? base_.faults->Call(*Faults::Named(name), node, call.fields["value"])
          : AskSupervisor(base_.world, base_.directory->self().sql_address, name + " " + node);
  CO_ASSIGN_OR_RETURN(const std::string message, co_await std::move(experiment));
  co_return json{{"message", message}};
}

}  // namespace server
