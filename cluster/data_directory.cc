#include "cluster/data_directory.h"

#include <google/protobuf/text_format.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/records.h"
#include "runtime/status_macros.h"

namespace cluster {
namespace {

constexpr uint32_t kFormat = 1;
constexpr char kIdentity[] = "identity";
constexpr char kFounded[] = "founded";
constexpr char kDirectory[] = "directory";

using FoundedGroups = DataDirectory::FoundedGroups;

std::string ToBytes(const FoundedGroups& groups) {
  wire::Founded out;
  for (const auto& [group, founded] : groups) {
    wire::Founded::Group* const one = out.add_groups();
    Encode(founded.shard, one->mutable_shard());
    one->set_made(founded.made);
  }
  return out.SerializeAsString();
}

absl::StatusOr<FoundedGroups> FoundedFromBytes(const std::string& bytes) {
  wire::Founded in;
  if (!in.ParseFromString(bytes)) return absl::DataLossError("it is not what a node writes");
  FoundedGroups groups;
  for (const wire::Founded::Group& one : in.groups()) {
    ASSIGN_OR_RETURN(ShardRecord shard, Decode(one.shard()));
    const storage::GroupId group = shard.group;
    groups[group] = {std::move(shard), one.made()};
  }
  return groups;
}

absl::Status About(const std::string& path, const char* name, const absl::Status& error) {
  return absl::Status(error.code(), absl::StrCat("the file ", path, "/", name, " cannot be read: ",
                                                 std::string(error.message())));
}

}  // namespace

absl::StatusOr<std::optional<Identity>> DataDirectory::Read(leveldb::Env* files,
                                                            const std::string& path) {
  ASSIGN_OR_RETURN(const std::optional<std::string> text,
                   storage::ReadWholeFile(files, absl::StrCat(path, "/", kIdentity)));
  if (!text) {
    if (!storage::FileExists(files, path + "/log")) return std::nullopt;
    return absl::FailedPreconditionError(
        absl::StrCat(path, " has a log but does not say whose: it is no data directory of a node"));
  }
  wire::Identity in;
  google::protobuf::TextFormat::Parser parser;
  parser.AllowUnknownField(true);
  if (!parser.ParseFromString(*text, &in) || in.format() == 0 || in.node() == 0) {
    return absl::FailedPreconditionError(
        absl::StrCat("the file ", path, "/", kIdentity, " does not say which node this is"));
  }
  if (in.format() > kFormat) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " was written by a later version of isochron (format ", in.format(),
                     "; this one knows ", kFormat, ")"));
  }
  return Identity{.cluster = in.cluster(), .node = runtime::NodeId(in.node())};
}

absl::StatusOr<Directory> DataDirectory::ReadKnown(leveldb::Env* files, const std::string& path) {
  ASSIGN_OR_RETURN(const std::optional<std::string> known,
                   storage::ReadWholeFile(files, absl::StrCat(path, "/", kDirectory)));
  absl::StatusOr<Directory> directory = DirectoryFromBytes(known.value_or(""));
  if (!directory.ok()) return About(path, kDirectory, directory.status());
  return directory;
}

absl::Status DataDirectory::Make(leveldb::Env* files, const std::string& path,
                                 const Identity& identity, const std::vector<ShardRecord>& founding,
                                 const Directory& known) {
  RETURN_IF_ERROR(storage::MakeDirectory(files, path));
  FoundedGroups groups;
  for (const ShardRecord& shard : founding) groups[shard.group] = {.shard = shard};
  RETURN_IF_ERROR(storage::WriteWholeFile(files, path, kFounded, ToBytes(groups)));
  RETURN_IF_ERROR(storage::WriteWholeFile(files, path, kDirectory, cluster::ToBytes(known)));
  wire::Identity out;
  out.set_format(kFormat);
  out.set_cluster(identity.cluster);
  out.set_node(identity.node.value());
  std::string text;
  google::protobuf::TextFormat::PrintToString(out, &text);
  return storage::WriteWholeFile(files, path, kIdentity, text);
}

absl::StatusOr<std::unique_ptr<DataDirectory>> DataDirectory::Open(leveldb::Env* files,
                                                                   const std::string& path) {
  std::unique_ptr<DataDirectory> directory(new DataDirectory(files, path));
  ASSIGN_OR_RETURN(directory->lock_, storage::DirectoryLock::Take(files, path));
  RETURN_IF_ERROR(directory->ReadAll());
  return directory;
}

absl::Status DataDirectory::ReadAll() {
  ASSIGN_OR_RETURN(const std::optional<Identity> identity, Read(&files_, path_));
  if (!identity) return absl::NotFoundError(absl::StrCat("no node lives in ", path_));
  identity_ = *identity;
  ASSIGN_OR_RETURN(const std::optional<std::string> founded,
                   storage::ReadWholeFile(&files_, absl::StrCat(path_, "/", kFounded)));
  if (!founded) return About(path_, kFounded, absl::DataLossError("it is not there"));
  absl::StatusOr<FoundedGroups> groups = FoundedFromBytes(*founded);
  if (!groups.ok()) return About(path_, kFounded, groups.status());
  founded_ = *std::move(groups);
  ASSIGN_OR_RETURN(known_, ReadKnown(&files_, path_));
  return absl::OkStatus();
}

absl::Status DataDirectory::SaveFounded(const FoundedGroups& groups) {
  return storage::WriteWholeFile(&files_, path_, kFounded, ToBytes(groups));
}

absl::Status DataDirectory::SaveDirectory(const std::string& bytes) {
  return storage::WriteWholeFile(&files_, path_, kDirectory, bytes);
}

}  // namespace cluster
