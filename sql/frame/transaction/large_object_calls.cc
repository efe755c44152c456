#include "sql/frame/transaction/large_object_calls.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/random.h"
#include "runtime/status_macros.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/key_space.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

bool UsesLargeObjects(std::string_view function) {
  return function.starts_with("lo_") || function == "loread" || function == "lowrite";
}

bool WritesLargeObjects(std::string_view function) {
  constexpr std::string_view kWriters[] = {"lo_creat",  "lo_create",   "lo_from_bytea",
                                           "lo_put",    "lo_truncate", "lo_truncate64",
                                           "lo_unlink", "lowrite"};
  return std::ranges::count(kWriters, function) > 0;
}

void LargeObjectCalls::RollBackTo(uint64_t mark) {
  std::erase_if(descriptors_, [mark](const auto& entry) { return entry.second.serial >= mark; });
}

Task<absl::StatusOr<Datum>> LargeObjectCalls::Call(std::string name, Row arguments,
                                                   const SessionFacts* session) {
  while (busy_) CO_RETURN_IF_ERROR(co_await call_ended_.Wait());
  busy_ = true;
  call_ended_.Reset();
  database_ = session->catalog().scope().database;
  absl::StatusOr<Datum> result =
      co_await Dispatch(std::move(name), std::move(arguments), &session->random());
  busy_ = false;
  call_ended_.Set();
  co_return result;
}

Task<absl::StatusOr<Datum>> LargeObjectCalls::Dispatch(std::string name, Row arguments,
                                                       runtime::Random* random) {
  const int64_t oid = arguments[0].integer();
  if (name == "lo_creat") co_return co_await Create(0, "", random);
  if (name == "lo_create") co_return co_await Create(oid, "", random);
  if (name == "lo_from_bytea") co_return co_await Create(oid, arguments[1].text(), random);
  if (name == "lo_open") co_return co_await Open(oid, arguments[1].integer());
  const LargeObject object = Object(oid);
  if (name == "lo_get") {
    const bool whole = arguments.size() == 1;
    const int64_t length = whole ? LargeObject::kBytesMax : arguments[2].integer();
    if (length < 0)
      co_return SqlError(sqlstate::kInvalidParameter, "requested length cannot be negative");
    CO_ASSIGN_OR_RETURN(std::string bytes,
                        co_await object.Read(whole ? 0 : arguments[1].integer(), length));
    co_return Datum(std::move(bytes));
  }
  if (name == "lo_put") {
    CO_RETURN_IF_ERROR(co_await object.Write(arguments[1].integer(), arguments[2].text()));
    co_return Datum("");  // The value of type void.
  }
  if (name == "lo_unlink") {
    CO_RETURN_IF_ERROR(co_await object.Unlink());
    std::erase_if(descriptors_, [oid](const auto& entry) { return entry.second.oid == oid; });
    co_return Datum(int64_t{1});
  }
  co_return co_await CallOnDescriptor(std::move(name), std::move(arguments));
}

// Random OIDs need no counter, on which all creators would conflict.
Task<absl::StatusOr<Datum>> LargeObjectCalls::Create(int64_t oid, std::string contents,
                                                     runtime::Random* random) {
  while (true) {
    const int64_t chosen =
        oid != 0
            ? oid
            : static_cast<int64_t>(kFirstTableId + random->Next() % (INT32_MAX - kFirstTableId));
    const LargeObject object = Object(chosen);
    CO_ASSIGN_OR_RETURN(const bool created, co_await object.Create());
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

Task<absl::StatusOr<Datum>> LargeObjectCalls::Open(int64_t oid, int64_t mode) {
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
  // The scripts of pg_dump rely on getting 0 when no descriptor is open.
  const int64_t number = descriptors_.empty() ? 0 : descriptors_.rbegin()->first + 1;
  descriptors_[number] = {.oid = oid, .writable = (mode & kWrite) != 0, .serial = opened_++};
  co_return Datum(number);
}

Task<absl::StatusOr<Datum>> LargeObjectCalls::CallOnDescriptor(std::string name, Row arguments) {
  const int64_t number = arguments[0].integer();
  if (!descriptors_.contains(number)) {
    co_return SqlError(sqlstate::kUndefinedObject,
                       absl::StrCat("invalid large-object descriptor: ", number));
  }
  Descriptor& descriptor = descriptors_.at(number);  // Calls do not overlap, so it stays valid.
  if (WritesLargeObjects(name) && !descriptor.writable) {
    co_return SqlError(
        sqlstate::kNotInPrerequisiteState,
        absl::StrCat("large object descriptor ", number, " was not opened for writing"));
  }
  const LargeObject object = Object(descriptor.oid);
  if (name == "lo_close") {
    descriptors_.erase(number);
    co_return Datum(int64_t{0});
  }
  if (name == "loread") {
    CO_ASSIGN_OR_RETURN(std::string bytes,
                        co_await object.Read(descriptor.position, arguments[1].integer()));
    descriptor.position += std::ssize(bytes);
    co_return Datum(std::move(bytes));
  }
  if (name == "lowrite") {
    const int64_t length = std::ssize(arguments[1].text());
    CO_RETURN_IF_ERROR(co_await object.Write(descriptor.position, arguments[1].text()));
    descriptor.position += length;
    co_return Datum(length);
  }
  if (name.starts_with("lo_truncate")) {
    CO_RETURN_IF_ERROR(co_await object.Resize(arguments[1].integer()));
    co_return Datum(int64_t{0});
  }
  // lo_lseek() and lo_tell() both return the position.
  if (name.starts_with("lo_lseek")) {
    CO_RETURN_IF_ERROR(co_await Seek(&descriptor, arguments[1].integer(), arguments[2].integer()));
  }
  if (descriptor.position <= INT32_MAX || name.ends_with("64"))
    co_return Datum(descriptor.position);
  co_return SqlError(
      "22003", absl::StrCat(name, " result out of range for large-object descriptor ", number));
}

Task<absl::Status> LargeObjectCalls::Seek(Descriptor* descriptor, int64_t offset, int64_t whence) {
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
  co_return absl::OkStatus();
}

}  // namespace sql
