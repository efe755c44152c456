// The views and functions that list the available extensions, and pg_extension_config_dump().
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/commands/extensions/package.h"
#include "sql/engine/commands/extensions/script.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> FillAvailableExtensions(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const auto packages, co_await ListPackages(frame));
  for (const ExtensionPackage& package : packages) {
    const ExtensionDefinition* const installed = frame->catalog().FindExtension(package.name);
    rows->Add({{"name", Text(package.name)},
               {"default_version", TextOrNull(package.control.default_version)},
               {"installed_version", installed != nullptr ? Text(installed->version) : Datum()},
               {"comment", TextOrNull(package.control.comment)}});
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FillExtensionVersions(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const auto packages, co_await ListPackages(frame));
  for (const ExtensionPackage& package : packages) {
    const ExtensionDefinition* const installed = frame->catalog().FindExtension(package.name);
    for (const auto& [name, version] : package.versions) {
      const ExtensionPackage::Path path = package.InstallPath(name);
      if (path.empty()) continue;
      // An update changes neither the schema nor the comment.
      const ExtensionControl& first = package.versions.at(path.front()).control;
      Array required;
      for (const std::string& other : version.control.required)
        required.elements.push_back(Text(other));
      rows->Add({{"name", Text(package.name)},
                 {"version", Text(name)},
                 {"installed", Datum(installed != nullptr && installed->version == name)},
                 {"superuser", Datum(version.control.superuser)},
                 {"trusted", Datum(version.control.trusted)},
                 {"relocatable", Datum(version.control.relocatable)},
                 {"schema", TextOrNull(first.schema)},
                 {"requires", required.elements.empty() ? Datum() : Datum(std::move(required))},
                 {"comment", TextOrNull(first.comment)}});
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Datum>> ListAvailableExtensions(const Function* self, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const auto packages, co_await ListPackages(frame));
  Array rows;
  for (const ExtensionPackage& package : packages) {
    rows.elements.emplace_back(
        Record{self->result,
               {Text(package.name), TextOrNull(package.control.default_version),
                TextOrNull(package.control.comment)}});
  }
  co_return Datum(std::move(rows));
}

Task<absl::StatusOr<Datum>> ListUpdatePaths(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const auto package, co_await FindPackage(frame, arguments[0].text()));
  Array rows;
  for (const auto& [from, source] : package.versions) {
    for (const auto& [to, target] : package.versions) {
      if (from == to) continue;
      const std::string path = absl::StrJoin(package.UpdatePath(from, to), "--");
      rows.elements.emplace_back(Record{self->result, {Text(from), Text(to), TextOrNull(path)}});
    }
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return Datum(std::move(rows));
}

Task<absl::StatusOr<Datum>> MarkRowsForDumps(const Function*, Row arguments, Frame* frame) {
  const syntax::ExtensionStep::DumpRows step{static_cast<uint32_t>(arguments[0].integer()),
                                             arguments[1].text()};
  CO_RETURN_IF_ERROR(
      co_await RunSchemaCommand(frame, "ALTER EXTENSION", {syntax::ExtensionStep{step}}));
  co_return VoidValue();
}

constexpr FunctionEntry kExtensionFunctions[] = {
    {"pg_available_extensions() setof name name, default_version text, comment text",
     ListAvailableExtensions, 0, runtime::Level::k2},
    {"pg_extension_update_paths(name) setof source text, target text, path text", ListUpdatePaths,
     0, runtime::Level::k3},
    {"pg_extension_config_dump(regclass, text) void", MarkRowsForDumps,
     kInTransaction | kWritesRows, runtime::Level::k3},
};

// clang-format off
constexpr SystemView kExtensionViews[] = {
    {12028, "pg_catalog", "pg_available_extensions",
     "name name, default_version text, installed_version text, comment text",
     FillAvailableExtensions},
    {12433, "pg_catalog", "pg_available_extension_versions",
     "name name, version text, installed bool, superuser bool, trusted bool, relocatable bool, "
     "schema name, requires name[], comment text",
     FillExtensionVersions, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace

FunctionEntries ExtensionFunctions() { return kExtensionFunctions; }
SystemViews ExtensionViews() { return kExtensionViews; }

}  // namespace sql
