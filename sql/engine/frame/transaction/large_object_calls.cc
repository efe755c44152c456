#include "sql/engine/frame/transaction/large_object_calls.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/catalog/snapshot_rights.h"
#include "sql/engine/types/error.h"

namespace sql {

void LargeObjectCalls::RollBackTo(const Saved& saved) {
  const auto mark = Unpack<uint64_t>(saved);
  std::erase_if(descriptors_, [mark](const auto& entry) { return entry.second.serial >= mark; });
}

LargeObjectCalls::Result LargeObjectCalls::Run(Method method, const Call* call) {
  while (busy_) CO_RETURN_IF_ERROR(co_await call_ended_.Wait());
  busy_ = true;
  call_ended_.Reset();
  database_ = call->session->catalog().scope().database;
  absl::StatusOr<Datum> result = co_await (this->*method)(call);
  busy_ = false;
  call_ended_.Set();
  co_return result;
}

// --- By OID ---

runtime::Task<absl::Status> LargeObjectCalls::Authorize(const Call* call, Use use) const {
  if (Rights(call->session->catalog()).is_superuser()) co_return absl::OkStatus();
  const LargeObject object = Object(call->integer(0));
  CO_ASSIGN_OR_RETURN(const sql::Object head, co_await object.Head());
  const Rights rights(call->session->catalog());
  const auto check = [use](const Rights& of_role, const sql::Object& on) {
    if (use == Use::kOwn) return of_role.RequireOwner(on);
    RETURN_IF_ERROR(of_role.Require(on, privilege::kSelect));
    return use == Use::kWrite ? of_role.Require(on, privilege::kUpdate) : absl::OkStatus();
  };
  const SnapshotRights* const snapshot = call->session->catalog().snapshot_rights();
  if (call->present != nullptr || (snapshot != nullptr && snapshot->is_past))
    CO_RETURN_IF_ERROR(check(rights.InSnapshot(), head));
  if (call->present == nullptr) co_return check(rights, head);
  const LargeObject newest(call->present, database_, call->integer(0));
  const absl::StatusOr<sql::Object> today = co_await newest.Head();
  // Like a dropped table, one that is gone is left to its owner.
  const Rights present(call->session->catalog());
  if (HasState(today.status(), sqlstate::kUndefinedObject)) co_return present.RequireOwner(head);
  co_return today.ok() ? check(present, *today) : today.status();
}

LargeObjectCalls::Result LargeObjectCalls::CreateAny(const Call* call) {
  return CreateWith(0, "", call->session);
}

LargeObjectCalls::Result LargeObjectCalls::Create(const Call* call) {
  return CreateWith(call->integer(0), call->arguments.size() > 1 ? call->arguments[1].text() : "",
                    call->session);
}

LargeObjectCalls::Result LargeObjectCalls::Get(const Call* call) {
  const bool whole = call->arguments.size() == 1;
  const int64_t length = whole ? LargeObject::kBytesMax : call->integer(2);
  if (length < 0)
    co_return SqlError(sqlstate::kInvalidParameter, "requested length cannot be negative");
  CO_RETURN_IF_ERROR(co_await Authorize(call, Use::kRead));
  const LargeObject object = Object(call->integer(0));
  CO_ASSIGN_OR_RETURN(std::string bytes,
                      co_await object.Read(whole ? 0 : call->integer(1), length));
  co_return Datum(std::move(bytes));
}

LargeObjectCalls::Result LargeObjectCalls::Put(const Call* call) {
  CO_RETURN_IF_ERROR(co_await Authorize(call, Use::kWrite));
  const LargeObject object = Object(call->integer(0));
  CO_RETURN_IF_ERROR(co_await object.Write(call->integer(1), call->arguments[2].text()));
  co_return Datum("");  // The value of type void.
}

LargeObjectCalls::Result LargeObjectCalls::Unlink(const Call* call) {
  CO_RETURN_IF_ERROR(co_await Authorize(call, Use::kOwn));
  const int64_t oid = call->integer(0);
  const LargeObject object = Object(oid);
  CO_RETURN_IF_ERROR(co_await object.Unlink());
  std::erase_if(descriptors_, [oid](const auto& entry) { return entry.second.oid == oid; });
  co_return Datum(int64_t{1});
}

// Random OIDs need no counter, on which all creators would conflict.
LargeObjectCalls::Result LargeObjectCalls::CreateWith(int64_t oid, std::string contents,
                                                      const SessionFacts* session) {
  // Only a catalog of level 2 holds its roles, and nodes of level 1 cannot read an owner.
  const Catalog& catalog = session->catalog();
  const Role* const user = catalog.holds_roles() ? catalog.FindRole(session->user()) : nullptr;
  const ObjectId owner = user != nullptr ? user->id : ObjectId();
  while (true) {
    const int64_t chosen =
        oid != 0 ? oid
                 : static_cast<int64_t>(kFirstTableId +
                                        session->random().Next() % (INT32_MAX - kFirstTableId));
    const LargeObject object = Object(chosen);
    CO_ASSIGN_OR_RETURN(const bool created, co_await object.Create(owner));
    if (created) {
      if (!contents.empty()) CO_RETURN_IF_ERROR(co_await object.Write(0, std::move(contents)));
      co_return Datum(chosen);
    }
    if (oid == 0) continue;
    co_return SqlError(
        {.sqlstate = sqlstate::kUniqueViolation,
         .message =
             "duplicate key value violates unique constraint \"pg_largeobject_metadata_oid_index\"",
         .detail = absl::StrCat("Key (oid)=(", oid, ") already exists.")});
  }
}

LargeObjectCalls::Result LargeObjectCalls::Open(const Call* call) {
  const int64_t oid = call->integer(0), mode = call->integer(1);
  constexpr int64_t kWrite = 0x20000, kRead = 0x40000;  // INV_WRITE and INV_READ.
  constexpr size_t kDescriptorsMax = 1'000'000;
  if ((mode & (kRead | kWrite)) == 0) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("invalid flags for opening a large object: ", mode));
  }
  if (descriptors_.size() == kDescriptorsMax)
    co_return SqlError(sqlstate::kLimitExceeded, "too many open large objects");
  const LargeObject object = Object(oid);
  CO_RETURN_IF_ERROR((co_await object.Size()).status());
  CO_RETURN_IF_ERROR(co_await Authorize(call, (mode & kWrite) != 0 ? Use::kWrite : Use::kRead));
  // The scripts of pg_dump rely on getting 0 when no descriptor is open.
  const int64_t number = descriptors_.empty() ? 0 : descriptors_.rbegin()->first + 1;
  descriptors_[number] = {.oid = oid, .writable = (mode & kWrite) != 0, .serial = opened_++};
  co_return Datum(number);
}

// --- By descriptor ---

absl::StatusOr<LargeObjectCalls::Descriptor*> LargeObjectCalls::DescriptorOf(const Call& call) {
  const int64_t number = call.integer(0);
  if (!descriptors_.contains(number)) {
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("invalid large-object descriptor: ", number));
  }
  Descriptor& descriptor = descriptors_.at(number);
  if (call.function->Has(kWritesRows) && !descriptor.writable) {
    return SqlError(
        sqlstate::kNotInPrerequisiteState,
        absl::StrCat("large object descriptor ", number, " was not opened for writing"));
  }
  return &descriptor;
}

LargeObjectCalls::Result LargeObjectCalls::Close(const Call* call) {
  CO_RETURN_IF_ERROR(DescriptorOf(*call).status());
  descriptors_.erase(call->integer(0));
  co_return Datum(int64_t{0});
}

LargeObjectCalls::Result LargeObjectCalls::Read(const Call* call) {
  CO_ASSIGN_OR_RETURN(Descriptor* const descriptor, DescriptorOf(*call));
  const LargeObject object = Object(descriptor->oid);
  CO_ASSIGN_OR_RETURN(std::string bytes,
                      co_await object.Read(descriptor->position, call->integer(1)));
  descriptor->position += std::ssize(bytes);
  co_return Datum(std::move(bytes));
}

LargeObjectCalls::Result LargeObjectCalls::Write(const Call* call) {
  CO_ASSIGN_OR_RETURN(Descriptor* const descriptor, DescriptorOf(*call));
  const LargeObject object = Object(descriptor->oid);
  const std::string& bytes = call->arguments[1].text();
  CO_RETURN_IF_ERROR(co_await object.Write(descriptor->position, bytes));
  descriptor->position += std::ssize(bytes);
  co_return Datum(std::ssize(bytes));
}

LargeObjectCalls::Result LargeObjectCalls::Truncate(const Call* call) {
  CO_ASSIGN_OR_RETURN(const Descriptor* const descriptor, DescriptorOf(*call));
  const LargeObject object = Object(descriptor->oid);
  CO_RETURN_IF_ERROR(co_await object.Resize(call->integer(1)));
  co_return Datum(int64_t{0});
}

LargeObjectCalls::Result LargeObjectCalls::Tell(const Call* call) {
  CO_ASSIGN_OR_RETURN(const Descriptor* const descriptor, DescriptorOf(*call));
  if (descriptor->position <= INT32_MAX || call->function->result == kBigintType)
    co_return Datum(descriptor->position);
  co_return SqlError(
      "22003", absl::StrCat(call->function->name,
                            " result out of range for large-object descriptor ", call->integer(0)));
}

LargeObjectCalls::Result LargeObjectCalls::Seek(const Call* call) {
  CO_ASSIGN_OR_RETURN(Descriptor* const descriptor, DescriptorOf(*call));
  const int64_t offset = call->integer(1), whence = call->integer(2);
  constexpr int64_t kFromStart = 0, kFromPosition = 1, kFromEnd = 2;
  if (whence < kFromStart || whence > kFromEnd) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("invalid whence setting: ", whence));
  }
  int64_t origin = whence == kFromPosition ? descriptor->position : 0;
  if (whence == kFromEnd) {
    const LargeObject object = Object(descriptor->oid);
    CO_ASSIGN_OR_RETURN(origin, co_await object.Size());
  }
  const int64_t target = origin + std::min(offset, INT64_MAX - origin);
  CO_RETURN_IF_ERROR(LargeObject::CheckOffset(target));
  descriptor->position = target;
  co_return co_await Tell(call);
}

}  // namespace sql
