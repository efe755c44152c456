// lo_open() and its relatives, and the view pg_largeobject_metadata.
#include <utility>

#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/large_object_calls.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/views/catalog_rows.h"
#include "sql/engine/views/view_rows.h"

namespace sql {

using runtime::Task;

namespace {

template <LargeObjectCalls::Method kMethod>
Task<absl::StatusOr<Datum>> OnLargeObject(const Function* self, Row arguments, Frame* frame) {
  return frame->transaction()->CallOnLargeObject(kMethod, {self, std::move(arguments), frame});
}

constexpr unsigned kReadsObject = kInTransaction | kReadsRows;
constexpr unsigned kWritesObject = kReadsObject | kWritesRows;
constexpr FunctionEntry kLargeObjectFunctions[] = {
    {"lo_creat(int4) oid", OnLargeObject<&LargeObjectCalls::CreateAny>, kWritesObject},
    {"lo_create(oid) oid", OnLargeObject<&LargeObjectCalls::Create>, kWritesObject},
    {"lo_from_bytea(oid, bytea) oid", OnLargeObject<&LargeObjectCalls::Create>, kWritesObject},
    {"lo_get(oid) bytea", OnLargeObject<&LargeObjectCalls::Get>, kReadsObject},
    {"lo_get(oid, int8, int4) bytea", OnLargeObject<&LargeObjectCalls::Get>, kReadsObject},
    {"lo_put(oid, int8, bytea) void", OnLargeObject<&LargeObjectCalls::Put>, kWritesObject},
    {"lo_unlink(oid) int4", OnLargeObject<&LargeObjectCalls::Unlink>, kWritesObject},
    {"lo_open(oid, int4) int4", OnLargeObject<&LargeObjectCalls::Open>, kReadsObject},
    {"lo_close(int4) int4", OnLargeObject<&LargeObjectCalls::Close>, kReadsObject},
    {"loread(int4, int4) bytea", OnLargeObject<&LargeObjectCalls::Read>, kReadsObject},
    {"lowrite(int4, bytea) int4", OnLargeObject<&LargeObjectCalls::Write>, kWritesObject},
    {"lo_lseek(int4, int4, int4) int4", OnLargeObject<&LargeObjectCalls::Seek>, kReadsObject},
    {"lo_lseek64(int4, int8, int4) int8", OnLargeObject<&LargeObjectCalls::Seek>, kReadsObject},
    {"lo_tell(int4) int4", OnLargeObject<&LargeObjectCalls::Tell>, kReadsObject},
    {"lo_tell64(int4) int8", OnLargeObject<&LargeObjectCalls::Tell>, kReadsObject},
    {"lo_truncate(int4, int4) int4", OnLargeObject<&LargeObjectCalls::Truncate>, kWritesObject},
    {"lo_truncate64(int4, int8) int4", OnLargeObject<&LargeObjectCalls::Truncate>, kWritesObject},
};

Task<absl::Status> FillLargeObjects(Frame* frame, ViewRows* rows) {
  RowAccess* const transaction = frame->transaction();
  if (transaction == nullptr) co_return NotSupported(rows->view().name + " in this place");
  const auto add = [frame, rows](const Object& head) {
    rows->Add({{"oid", Number(static_cast<uint32_t>(head.id.value()))},
               {"lomowner", OwnerOidOf(*frame, head)},
               {"lomacl", PrivilegesOf(*frame, head)}});
  };
  co_return co_await LargeObject::List(transaction, frame->catalog().scope().database, add);
}

// clang-format off
constexpr SystemView kLargeObjectViews[] = {
    {2995, "pg_catalog", "pg_largeobject_metadata",
     "oid oid, lomowner oid, lomacl text[]",
     FillLargeObjects},
};
// clang-format on

}  // namespace

FunctionEntries LargeObjectFunctions() { return kLargeObjectFunctions; }
SystemViews LargeObjectViews() { return kLargeObjectViews; }

}  // namespace sql
