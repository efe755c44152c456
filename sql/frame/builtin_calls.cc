#include "sql/frame/builtin_calls.h"

#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/standby_errors.h"
#include "sql/expression/functions/function_rights.h"
#include "sql/frame/row_versions.h"
#include "sql/types/value_coding.h"
#include "sql/views/catalog_builtins.h"
#include "sql/views/view_rows.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<Datum>> CallInFrame(Frame* frame, const Function* function, Row arguments) {
  if (const std::optional<VersionFact> fact = VersionFactOf(*function))
    co_return co_await ReadFactOfVersion(frame, *fact, std::move(arguments));
  SessionState& session = frame->session();
  SqlTransaction* const transaction = frame->transaction();
  if (!function->Has(kOnAnyNode)) CO_RETURN_IF_ERROR(session.StayHome());
  // Defaults and the arguments of CALL are evaluated without a plan, so nobody has checked them.
  if (frame->stored_catalog() != nullptr && frame->stored_catalog()->enforces_rights()) {
    const Catalog& catalog = frame->catalog();
    CO_RETURN_IF_ERROR(
        Rights(catalog).Require(SecurableOf(catalog, *function), privilege::kExecute));
  }
  if (function->Has(kInTransaction) && transaction == nullptr)
    co_return NotSupported(function->name + "() in this place");
  if (function->Has(kWritesRows) && transaction->read_only())
    co_return ReadOnlyViolation(function->name + "()");
  if (function->Has(kInTransaction) && function->Has(kReadsRows) && frame->stored_catalog())
    CO_RETURN_IF_ERROR(CheckNotCopying(*frame->stored_catalog()));
  if (transaction != nullptr && (function->Has(kLastingEffect) || function->Has(kInTransaction)))
    CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
  if (function->Has(kUnrepeatable)) {
    CO_RETURN_IF_ERROR(session.inputs.NoteUnrepeatable(QualifiedName(*function)));
    session.request.lasting = true;
  }
  // Such a function reads without a plan, so nothing shows whether its rows have changed.
  if (function->Has(kReadsRows) || function->Has(kWritesRows)) session.inputs.NoteUntracedLock();
  const WaitingBody body = std::get<WaitingBody>(function->body);
  if (!function->Has(kRecorded)) co_return co_await body(function, std::move(arguments), frame);

  StepInputs::Call call{.text = function->name, .lasting = function->outlasts_attempt()};
  for (const Datum& argument : arguments) AppendDatum(argument, &call.text);
  if (auto old = session.inputs.Recall(call)) co_return *std::move(old);
  call.result = co_await body(function, std::move(arguments), frame);
  co_return session.inputs.Note(std::move(call));
}

Task<absl::StatusOr<std::vector<Row>>> ReadViewInFrame(Frame* frame, const ViewRequest* request) {
  CO_RETURN_IF_ERROR(frame->session().StayHome());
  if (request->view->sequence) {
    Sequences& sequences = frame->session().database.coordination().sequences();
    CO_ASSIGN_OR_RETURN(const SequencePosition position,
                        co_await sequences.Read(RulesOfSequence(*request->view)));
    co_return std::vector<Row>{{Number(position.value), Number(0), Datum(position.called)}};
  }
  // The frame may move on to another catalog while the view waits.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const auto* const fill =
      std::get_if<SystemView::WaitingFill>(&SystemViewOf(*catalog, *request->view)->rows);
  if (fill == nullptr) co_return ReadCatalogView(*request, *frame);
  ViewRows rows(catalog.get(), request);
  CO_RETURN_IF_ERROR(co_await (*fill)(frame, &rows));
  co_return rows.Take();
}

}  // namespace sql
