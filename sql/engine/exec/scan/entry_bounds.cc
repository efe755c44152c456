#include "sql/engine/exec/scan/entry_bounds.h"

#include <algorithm>
#include <bit>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "storage/coding.h"

namespace sql {
namespace {

absl::Status MalformedBounds() {
  return absl::DataLossError("a program of a vector search is malformed");
}

absl::StatusOr<LeafTarget> TakeLeafTarget(storage::Decoder* in) {
  const uint64_t metric = in->TakeVarint();
  const size_t home = in->TakeVarint();
  const absl::string_view floats = in->TakeBytes();
  ASSIGN_OR_RETURN(const GrownLeaves::Centroid point,
                   GrownLeaves::DecodeCentroid(floats, floats.size() / sizeof(float)));
  LeafTarget target{.metric = static_cast<VectorMetric>(metric),
                    .home = home,
                    .point = *point,
                    .bits = std::string(in->TakeBytes()),
                    .norm = std::bit_cast<double>(in->TakeFixed64()),
                    .centroid_product = std::bit_cast<double>(in->TakeFixed64())};
  if (metric > static_cast<uint64_t>(VectorMetric::kJaccard) ||
      target.bits.size() % sizeof(uint64_t) != 0 ||
      target.bits.empty() != (target.metric < VectorMetric::kHamming))
    return MalformedBounds();
  return target;
}

}  // namespace

class EntryBounds::BoundingPass final : public txn::RowProgram::Pass {
 public:
  explicit BoundingPass(const EntryBounds* program) : program_(*program) {}

  void Add(absl::string_view key, absl::string_view value) override {
    const absl::string_view prefix = key.substr(0, program_.prefix_bytes_);
    if (prefix != prefix_) BeginLeaf(prefix);
    const VectorIndex::HomeEntry entry = VectorIndex::AtHome(leaf_, value);
    const auto target =
        std::ranges::lower_bound(program_.targets_, entry.leaf, {}, &LeafTarget::home);
    if (target == program_.targets_.end() || target->home != entry.leaf)
      return Emit(txn::Key(key), std::string(value));
    ++entries_;
    const double least = target->LeastDistance(entry.value);
    if (least > program_.farthest_) return;
    storage::AppendFixed64(std::bit_cast<uint64_t>(least), &bounds_);
    storage::AppendBytes(key.substr(prefix.size()), &bounds_);
  }
  bool is_costly() const override { return false; }
  size_t output_bytes() const override { return emitted_bytes_ + bounds_.size(); }

  std::vector<txn::ScannedRow> Finish() override {
    EndLeaf();
    return std::move(output_);
  }

 private:
  void Emit(txn::Key key, std::string value) {
    emitted_bytes_ += key.size() + value.size();
    output_.push_back({std::move(key), std::move(value)});
  }

  void BeginLeaf(absl::string_view prefix) {
    EndLeaf();
    prefix_ = txn::Key(prefix);
    BinaryReader number(absl::ClippedSubstr(prefix, program_.prefix_bytes_ - sizeof(uint64_t)));
    leaf_ = number.Read<uint64_t>().value_or(VectorIndex::kNoDistanceLeaf);
  }

  void EndLeaf() {
    if (entries_ == 0) return;
    std::string value;
    storage::AppendVarint(std::exchange(entries_, 0), &value);
    Emit(prefix_, std::move(value.append(bounds_)));
    bounds_.clear();
  }

  const EntryBounds& program_;
  // These four describe the current leaf.
  txn::Key prefix_;
  size_t leaf_ = 0;
  uint64_t entries_ = 0;
  std::string bounds_;

  std::vector<txn::ScannedRow> output_;
  size_t emitted_bytes_ = 0;
};

std::unique_ptr<txn::RowProgram::Pass> EntryBounds::Begin() const {
  return std::make_unique<BoundingPass>(this);
}

absl::StatusOr<uint64_t> EntryBounds::Unpack(
    absl::string_view value, absl::FunctionRef<void(double, absl::string_view)> visit) {
  storage::Decoder in(value);
  const uint64_t entries = in.TakeVarint();
  while (!in.at_end()) {
    const auto least = std::bit_cast<double>(in.TakeFixed64());
    const absl::string_view row_key = in.TakeBytes();
    if (!in.failed()) visit(least, row_key);
  }
  RETURN_IF_ERROR(in.Finish("the distances in a leaf of a vector index"));
  return entries;
}

std::string EntryBounds::ToBytes() const {
  std::string out(1, kMark);
  storage::AppendVarint(prefix_bytes_, &out);
  storage::AppendFixed64(std::bit_cast<uint64_t>(farthest_), &out);
  storage::AppendVarint(targets_.size(), &out);
  for (const LeafTarget& target : targets_) {
    storage::AppendVarint(static_cast<uint64_t>(target.metric), &out);
    storage::AppendVarint(target.home, &out);
    storage::AppendBytes(GrownLeaves::EncodeCentroid(target.point), &out);
    storage::AppendBytes(target.bits, &out);
    storage::AppendFixed64(std::bit_cast<uint64_t>(target.norm), &out);
    storage::AppendFixed64(std::bit_cast<uint64_t>(target.centroid_product), &out);
  }
  return out;
}

absl::StatusOr<txn::RowProgramPtr> EntryBounds::Read(absl::string_view bytes) {
  storage::Decoder in(bytes.substr(1));
  const size_t prefix_bytes = in.TakeVarint();
  const auto farthest = std::bit_cast<double>(in.TakeFixed64());
  std::vector<LeafTarget> targets;
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    ASSIGN_OR_RETURN(targets.emplace_back(), TakeLeafTarget(&in));
  }
  RETURN_IF_ERROR(in.Finish("a program of a vector search"));
  if (prefix_bytes < sizeof(uint64_t)) return MalformedBounds();
  return std::make_shared<const EntryBounds>(prefix_bytes, std::move(targets), farthest);
}

}  // namespace sql
