#include "sql/engine/commands/extensions/install.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/commands/extensions/package.h"
#include "sql/engine/commands/extensions/script.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

absl::Status ExtensionError(const char* state, const std::string& name, const std::string& rest) {
  return SqlError(state, absl::StrCat("extension \"", name, "\" ", rest));
}

absl::StatusOr<std::string> WantedVersion(const ExtensionPackage& package,
                                          const std::optional<std::string>& written) {
  if (!written && package.control.default_version.empty())
    return SqlError(sqlstate::kInvalidParameter, "version to install must be specified");
  std::string version = written.value_or(package.control.default_version);
  RETURN_IF_ERROR(CheckPackageName("extension version", version));
  return version;
}

// `verb` is "create" or "update".
absl::Status CheckRightToInstall(const Catalog& catalog, const std::string& name,
                                 const ExtensionControl& control, const char* verb) {
  const Rights rights(catalog);
  if (!control.superuser || rights.is_superuser()) return absl::OkStatus();
  if (control.trusted &&
      rights.Require(*catalog.Find(catalog.scope().database), privilege::kCreate).ok())
    return absl::OkStatus();
  return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied to ", verb, " extension \"", name, "\""),
       .hint = absl::StrCat(
           control.trusted ? "Must have CREATE privilege on current database" : "Must be superuser",
           " to ", verb, " this extension.")});
}

// Empties the lines with \echo, and replaces the placeholders.
absl::StatusOr<std::string> ExpandScript(const std::string& source, const ExtensionControl& control,
                                         const std::string& schema, const std::string& user) {
  const std::string encoding =
      absl::StrReplaceAll(absl::AsciiStrToUpper(control.encoding), {{"-", ""}});
  if (!encoding.empty() && encoding != "UTF8" && !std::ranges::all_of(source, absl::ascii_isascii))
    return NotSupported("a script in the encoding " + control.encoding);
  std::string text;
  for (const absl::string_view line : absl::StrSplit(source, '\n'))
    absl::StrAppend(&text, absl::StartsWith(line, "\\echo") ? "" : line, "\n");
  std::vector<std::pair<std::string, std::string>> values = {{"@extowner@", user}};
  if (!control.relocatable) values.emplace_back("@extschema@", schema);
  for (auto& [placeholder, name] : values) {
    // The placeholder may stand in a string or a body, which such a name could end.
    if (absl::StrContains(text, placeholder) && name.find_first_of("\"$'\\") != std::string::npos) {
      return SqlError(sqlstate::kInvalidText, absl::StrCat("the name for ", placeholder,
                                                           " must not contain any of \"$'\\"));
    }
    name = QuoteIdentifier(name);
  }
  if (!control.module_pathname.empty())
    values.emplace_back("MODULE_PATHNAME", control.module_pathname);
  return absl::StrReplaceAll(text, values);
}

// The temporary schema comes last, so that no temporary table can stand in for a member.
std::string SearchPathOfScript(const Catalog& catalog, const ExtensionDefinition& extension) {
  std::string path = QuoteIdentifier(extension.schema);
  for (const ObjectId id : extension.required) {
    const std::string& schema = catalog.Find(id)->schema;
    if (schema != "pg_catalog") absl::StrAppend(&path, ", ", QuoteIdentifier(schema));
  }
  return path + ", pg_temp";
}

// Runs one statement, which may install several extensions.
class ExtensionInstaller {
 public:
  ExtensionInstaller(Frame* frame, const syntax::InstallExtension* written)
      : frame_(frame), written_(*written) {}

  Task<absl::Status> Create(std::string name, std::optional<std::string> version);
  Task<absl::Status> Update();

 private:
  // Goes from one version to the next. If `from` is empty, it creates the extension.
  Task<absl::Status> Advance(const ExtensionPackage* package, std::string from, std::string to);
  // Returns the schema for a new extension, and creates the one that its control file demands.
  Task<absl::StatusOr<std::string>> PrepareSchema(const ExtensionPackage* package,
                                                  const ExtensionControl* control);
  Task<absl::Status> Require(std::string name);
  Task<absl::Status> RunFile(const ExtensionPackage* package, const ExtensionControl* control,
                             std::string file);
  // Runs a schema change, and gives the frame the catalog after it.
  Task<absl::Status> Change(syntax::SchemaCommand command);

  Frame* const frame_;
  const syntax::InstallExtension& written_;
  std::vector<std::string> unfinished_;  // The extensions that are being created, outermost first.
};

Task<absl::Status> ExtensionInstaller::Create(std::string name,
                                              std::optional<std::string> version) {
  CO_ASSIGN_OR_RETURN(const ExtensionPackage package, co_await FindPackage(frame_, name));
  CO_ASSIGN_OR_RETURN(const std::string wanted, WantedVersion(package, version));
  const ExtensionPackage::Path path = package.InstallPath(wanted);
  if (path.empty()) {
    co_return ExtensionError(
        sqlstate::kInvalidParameter, name,
        absl::StrCat("has no installation script nor update path for version \"", wanted, "\""));
  }
  unfinished_.push_back(std::move(name));
  for (size_t i = 0; i < path.size(); ++i)
    CO_RETURN_IF_ERROR(co_await Advance(&package, i == 0 ? "" : path[i - 1], path[i]));
  unfinished_.pop_back();
  co_return absl::OkStatus();
}

Task<absl::Status> ExtensionInstaller::Update() {
  const ExtensionDefinition& extension = *frame_->catalog().FindExtension(written_.name);
  frame_->transaction()->Use(extension.id);  // The path holds only from this version.
  const std::string present = extension.version;
  CO_ASSIGN_OR_RETURN(const ExtensionPackage package, co_await FindPackage(frame_, written_.name));
  CO_ASSIGN_OR_RETURN(const std::string wanted, WantedVersion(package, written_.version));
  if (wanted == present) {
    frame_->Warn(sqlstate::kSuccessfulCompletion,
                 absl::StrCat("version \"", wanted, "\" of extension \"", package.name,
                              "\" is already installed"));
    co_return absl::OkStatus();
  }
  const ExtensionPackage::Path path = package.UpdatePath(present, wanted);
  if (path.empty()) {
    co_return ExtensionError(sqlstate::kInvalidParameter, package.name,
                             absl::StrCat("has no update path from version \"", present,
                                          "\" to version \"", wanted, "\""));
  }
  for (size_t i = 1; i < path.size(); ++i)
    CO_RETURN_IF_ERROR(co_await Advance(&package, path[i - 1], path[i]));
  co_return absl::OkStatus();
}

Task<absl::Status> ExtensionInstaller::Advance(const ExtensionPackage* package, std::string from,
                                               std::string to) {
  const ExtensionControl& control = package->versions.at(to).control;
  CO_RETURN_IF_ERROR(CheckRightToInstall(frame_->catalog(), package->name, control,
                                         from.empty() ? "create" : "update"));
  syntax::ExtensionStep::Begin begin{.name = package->name,
                                     .creates = from.empty(),
                                     .schema = "",
                                     .comment = control.comment,
                                     .version = to,
                                     .relocatable = control.relocatable,
                                     .required = control.required};
  if (begin.creates) {
    CO_ASSIGN_OR_RETURN(begin.schema, co_await PrepareSchema(package, &control));
  }
  std::erase(begin.required, "plpgsql");  // Every database has the language, even without a record.
  for (const std::string& name : begin.required) CO_RETURN_IF_ERROR(co_await Require(name));
  CO_RETURN_IF_ERROR(co_await Change({syntax::ExtensionStep{std::move(begin)}}));
  if (package->script_folder.empty() && package->built_in_script.empty())
    co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await RunFile(
      package, &control,
      absl::StrCat(package->name, from.empty() ? "" : "--", from, "--", to, ".sql")));
  co_return co_await Change({syntax::ExtensionStep{syntax::ExtensionStep::EndScript()}});
}

Task<absl::StatusOr<std::string>> ExtensionInstaller::PrepareSchema(
    const ExtensionPackage* package, const ExtensionControl* control) {
  const std::string& schema = control->schema;
  if (schema.empty()) co_return written_.schema;
  // The built-in plpgsql accepts any schema, and stays in pg_catalog.
  if (!written_.schema.empty() && written_.schema != schema && !written_.cascade &&
      !package->script_folder.empty()) {
    co_return ExtensionError(sqlstate::kFeatureNotSupported, package->name,
                             absl::StrCat("must be installed in schema \"", schema, "\""));
  }
  if (!frame_->catalog().HasSchema(schema))
    CO_RETURN_IF_ERROR(
        co_await Change({syntax::CreateSchema{.name = schema, .if_not_exists = true}}));
  co_return schema;
}

Task<absl::Status> ExtensionInstaller::Require(std::string name) {
  if (frame_->catalog().FindExtension(name) != nullptr) co_return absl::OkStatus();
  if (!written_.cascade) {
    co_return SqlError(
        {.sqlstate = sqlstate::kUndefinedObject,
         .message = absl::StrCat("required extension \"", name, "\" is not installed"),
         .hint = written_.update ? "" : "CASCADE installs the required extensions too."});
  }
  if (std::ranges::count(unfinished_, name) > 0) {
    co_return SqlError("42P19", absl::StrCat("cyclic dependency detected between extensions \"",
                                             name, "\" and \"", unfinished_.back(), "\""));
  }
  frame_->Warn(sqlstate::kSuccessfulCompletion,
               absl::StrCat("installing required extension \"", name, "\""));
  co_return co_await Create(std::move(name), std::nullopt);
}

Task<absl::Status> ExtensionInstaller::RunFile(const ExtensionPackage* package,
                                               const ExtensionControl* control, std::string file) {
  CO_ASSIGN_OR_RETURN(const std::string source, co_await ReadPackageScript(frame_, package, file));
  const Catalog& catalog = frame_->catalog();
  const ExtensionDefinition& extension = *catalog.FindExtension(package->name);
  SqlScript script{.settings = {{"search_path", SearchPathOfScript(catalog, extension)},
                                {"check_function_bodies", "off"}},
                   .file = std::move(file)};
  if (frame_->Setting("client_min_messages") != "error")
    script.settings.push_back({"client_min_messages", "warning"});
  // A trusted script runs as the built-in superuser, who owns pg_catalog.
  if (control->superuser && control->trusted && !Rights(catalog).is_superuser())
    script.as_owner_of = catalog.FindSchema("pg_catalog");
  CO_ASSIGN_OR_RETURN(script.text,
                      ExpandScript(source, *control, extension.schema, frame_->user()));
  // Most notices meet client_min_messages only after the statement, which is too late for these.
  std::vector<ErrorReport> notices;
  Frame quiet(frame_, /*statement=*/nullptr);
  quiet.DivertNotices(&notices);
  const absl::Status status = co_await RunSqlScript(&quiet, std::move(script));
  for (ErrorReport& notice : notices) {
    if (!notice.severity.empty() || IsWarning(notice.sqlstate))
      frame_->notices().push_back(std::move(notice));
  }
  co_return status;
}

Task<absl::Status> ExtensionInstaller::Change(syntax::SchemaCommand command) {
  CO_RETURN_IF_ERROR(co_await RunSchemaCommand(frame_, frame_->node<syntax::SchemaChange>().tag,
                                               std::move(command)));
  frame_->UseCatalog(frame_->transaction()->migration().catalog().current());
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> RunInstallExtension(Frame* frame, const syntax::InstallExtension* written) {
  ExtensionInstaller installer(frame, written);
  if (written->update) co_return co_await installer.Update();
  co_return co_await installer.Create(written->name, written->version);
}

}  // namespace sql
