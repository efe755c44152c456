#include "sql/engine/exec/scan/entry_bounds.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "storage/coding.h"
#include "storage/files/row_block.h"
#include "storage/key_encoding.h"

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
  if (!std::ranges::all_of(*point, [](float value) { return std::isfinite(value); }))
    return MalformedBounds();
  LeafTarget target{.metric = static_cast<VectorMetric>(metric),
                    .home = home,
                    .point = *point,
                    .rounded = vectors::ShortPoint::Of(*point),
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
    const absl::string_view prefix = key.substr(0, program_.leaves_.front().size());
    if (prefix != prefix_) BeginLeaf(prefix);
    if (is_wanted_) AddInLeaf(key, value);
  }
  // It reads all keys and finds all values first, so that those reads of memory overlap.
  void AddBlock(const std::shared_ptr<const storage::RowBlock>& block,
                absl::Span<const uint16_t> rows) override {
    if (rows.empty()) return;
    if (!Gather(*block, rows)) return Pass::AddBlock(block, rows);
    const absl::string_view prefix = keys_.front().substr(0, program_.leaves_.front().size());
    if (!absl::StartsWith(keys_.back(), prefix)) {
      for (size_t i = 0; i < rows.size(); ++i) Add(keys_[i], values_[i]);
      return;
    }
    if (prefix != prefix_) BeginLeaf(prefix);
    for (size_t i = 0; is_wanted_ && i < rows.size(); ++i) AddInLeaf(keys_[i], values_[i]);
  }
  bool is_costly() const override { return false; }
  size_t output_bytes() const override { return emitted_bytes_ + bounds_.size(); }

  std::vector<txn::ScannedRow> Finish() override {
    EndLeaf();
    return std::move(output_);
  }

 private:
  // Fills `keys_` and `values_`. Returns false unless the block has each value in one piece.
  bool Gather(const storage::RowBlock& block, absl::Span<const uint16_t> rows) {
    if (key_buffers_.size() < rows.size()) key_buffers_.resize(rows.size());
    keys_.resize(rows.size());
    values_.resize(rows.size());
    std::string pieces;
    for (size_t i = 0; i < rows.size(); ++i) {
      const absl::StatusOr<absl::string_view> value = block.ReadValue(rows[i], &pieces);
      const absl::StatusOr<absl::string_view> key = block.ReadKey(rows[i], &key_buffers_[i]);
      if (!key.ok() || !value.ok() || !pieces.empty()) return false;
      __builtin_prefetch(value->data());
      keys_[i] = *key;
      values_[i] = *value;
    }
    return true;
  }

  void AddInLeaf(absl::string_view key, absl::string_view value) {
    const VectorIndex::HomeEntry entry = VectorIndex::AtHome(leaf_, value);
    if (target_ == nullptr || target_->home != entry.leaf) {
      const auto found =
          std::ranges::lower_bound(program_.targets_, entry.leaf, {}, &LeafTarget::home);
      if (found == program_.targets_.end() || found->home != entry.leaf)
        return Emit(txn::Key(key), std::string(value));
      target_ = &*found;
    }
    ++entries_;
    const double least = target_->LeastDistance(entry.value);
    if (least > program_.farthest_) return;
    static_assert(std::endian::native == std::endian::little);  // As AppendFixed64() writes it.
    const auto bytes = std::bit_cast<std::array<char, sizeof(double)>>(least);
    bounds_.append(bytes.data(), bytes.size());
    storage::AppendBytes(key.substr(std::min(key.size(), prefix_.size())), &bounds_);
  }

  void Emit(txn::Key key, std::string value) {
    emitted_bytes_ += key.size() + value.size();
    output_.push_back({std::move(key), std::move(value)});
  }

  void BeginLeaf(absl::string_view prefix) {
    EndLeaf();
    prefix_ = txn::Key(prefix);
    is_wanted_ = std::ranges::binary_search(program_.leaves_, prefix_);
    if (is_wanted_)
      leaf_ = *BinaryReader(prefix.substr(prefix.size() - sizeof(uint64_t))).Read<uint64_t>();
  }

  void EndLeaf() {
    if (entries_ == 0) return;
    std::string value;
    storage::AppendVarint(std::exchange(entries_, 0), &value);
    Emit(prefix_, std::move(value.append(bounds_)));
    bounds_.clear();
  }

  const EntryBounds& program_;
  // These five describe the current leaf.
  txn::Key prefix_;
  bool is_wanted_ = false;
  size_t leaf_ = 0;
  uint64_t entries_ = 0;
  std::string bounds_;

  const LeafTarget* target_ = nullptr;  // The last entry has used this one.
  std::vector<std::string> key_buffers_;
  std::vector<absl::string_view> keys_;
  std::vector<absl::string_view> values_;

  std::vector<txn::ScannedRow> output_;
  size_t emitted_bytes_ = 0;
};

std::unique_ptr<txn::RowProgram::Pass> EntryBounds::Begin() const {
  return std::make_unique<BoundingPass>(this);
}

std::vector<txn::KeyRange> EntryBounds::PartsOf(const txn::KeyRange& range) const {
  std::vector<txn::KeyRange> parts;
  for (const txn::Key& leaf : leaves_) {
    txn::KeyRange part = txn::Intersection(storage::PrefixRange(leaf), range);
    if (part.empty()) continue;
    if (!parts.empty() && parts.back().end == part.start) {
      parts.back().end = std::move(part.end);
    } else {
      parts.push_back(std::move(part));
    }
  }
  return parts;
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
  storage::AppendVarint(leaves_.size(), &out);
  for (const txn::Key& leaf : leaves_) storage::AppendBytes(leaf, &out);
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
  std::vector<txn::Key> leaves;
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    const absl::string_view leaf = in.TakeBytes();
    if (leaf.size() < sizeof(uint64_t) ||
        (!leaves.empty() && (leaf.size() != leaves.back().size() || leaf <= leaves.back())))
      return MalformedBounds();
    leaves.emplace_back(leaf);
  }
  const auto farthest = std::bit_cast<double>(in.TakeFixed64());
  std::vector<LeafTarget> targets;
  for (uint64_t left = in.TakeVarint(); left > 0 && !in.failed(); --left) {
    ASSIGN_OR_RETURN(targets.emplace_back(), TakeLeafTarget(&in));
  }
  RETURN_IF_ERROR(in.Finish("a program of a vector search"));
  if (leaves.empty()) return MalformedBounds();
  return std::make_shared<const EntryBounds>(std::move(leaves), std::move(targets), farthest);
}

}  // namespace sql
