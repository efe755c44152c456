#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/services/backup/pieces.h"

namespace sql::backup {
namespace {

using runtime::Timestamp;

TEST(EnvelopeTest, RefusesEveryFlippedBitAndEveryCut) {
  for (const char* passphrase : {"", "pencil"}) {
    pb::Place place;
    place.set_passphrase(passphrase);
    ASSERT_TRUE(DeriveKey(std::string(kSaltBytes, 's'), &place).ok());
    const std::string sealed = *Seal("some rows", place);
    EXPECT_EQ(*Unseal(sealed, &place), "some rows");
    EXPECT_EQ(absl::StrContains(sealed, "some rows"), place.passphrase().empty());
    for (size_t i = 0; i < sealed.size(); ++i) {
      std::string flipped = sealed;
      flipped[i] ^= 1;
      EXPECT_TRUE(absl::IsDataLoss(Unseal(flipped, &place).status())) << i;
      EXPECT_TRUE(absl::IsDataLoss(Unseal(sealed.substr(0, i), &place).status())) << i;
    }
  }
}

// Files of random keys, of which one key has `hot` further versions.
class Layers {
 public:
  Layers(uint64_t seed, int hot) : random_(seed), at_(random_.Uniform(1, 300 + hot)) {
    span_.set_id(kFirstTableId);
    for (int layer = 0; layer < 3; ++layer) AddLayer(layer == 1 ? hot : 0);
  }

  std::map<std::string, std::string> Restore(size_t bytes_max) const {
    std::map<std::string, std::string> rows;
    for (const pb::Load& piece : CutIntoPieces(span_, at_, 500)) {
      for (storage::KeyRange rest{piece.start(), piece.end()}; !rest.empty();) {
        VersionMerge merge(rest, at_, bytes_max);
        const auto add = [&merge](const RowVersion& version) { merge.Add(version); };
        for (const pb::File& file : piece.files())
          EXPECT_TRUE(ForEachVersion(contents_.at(file.folder()), add).ok());
        rest.start = merge.range().end;
        const std::vector<StoredRow> merged = merge.TakeRows();
        EXPECT_LE(merged.size(), 1 + bytes_max / sizeof(std::string));
        for (const StoredRow& row : merged) EXPECT_TRUE(rows.emplace(row.key, row.value).second);
      }
    }
    return rows;
  }
  const std::map<std::string, std::string>& model() const { return model_; }

 private:
  void AddLayer(int hot) {
    std::map<std::pair<std::string, int64_t>, std::optional<std::string>> versions;
    for (int i = 0; i < 100 + hot; ++i) {
      const std::string key = absl::StrCat(TableRange(ObjectId(span_.id())).start,
                                           i < hot ? 3 : random_.Uniform(0, 60));
      std::optional<std::string>& value = versions[{key, -++time_}];
      if (random_.Chance(0.8)) value = absl::StrCat(time_);
      if (Timestamp(time_) > at_) continue;
      model_.erase(key);
      if (value) model_[key] = *value;
    }
    pb::File* file = nullptr;
    for (const auto& [place, value] : versions) {
      if (file == nullptr || random_.Chance(0.1)) {
        file = span_.add_files();
        file->set_folder(absl::StrCat(span_.files_size()));
        file->set_first_key(place.first);
      }
      file->set_last_key(place.first);
      AppendVersion({place.first, Timestamp(-place.second), value}, &contents_[file->folder()]);
      file->set_plain_bytes(contents_[file->folder()].size());
    }
  }

  runtime::Random random_;
  const Timestamp at_;
  int64_t time_ = 0;
  pb::Span span_;
  std::map<std::string, std::string> contents_;
  std::map<std::string, std::string> model_;
};

TEST(PiecesTest, GiveTheRowsOfAnyTimeInAnyMemory) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const Layers layers(seed, 50);
    for (const size_t bytes : {1, 300, 100'000})
      EXPECT_EQ(layers.Restore(bytes), layers.model()) << seed;
  }
}

TEST(PiecesTest, JoinTheVersionsOfAHotRowFromManyFiles) {
  const Layers layers(1, 100'000);
  EXPECT_EQ(layers.Restore(100'000), layers.model());
}

}  // namespace

}  // namespace sql::backup
