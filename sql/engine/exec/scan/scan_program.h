// ScanProgram: a filter or partial aggregation that is pushed down to the shards
// (txn/calls/row_program.h), so that fewer rows cross the network.
//
// It runs the executor's own code on copies of the expressions and table definitions. If the filter
// raises an error, the row passes; the gateway evaluates the filter again and reports the error.
#ifndef SQL_ENGINE_EXEC_SCAN_SCAN_PROGRAM_H_
#define SQL_ENGINE_EXEC_SCAN_SCAN_PROGRAM_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/rows/row_codec.h"
#include "storage/coding.h"
#include "txn/calls/row_program.h"

namespace sql {

class ScanProgram final : public txn::RowProgram {
 public:
  // These build the program for a filtered scan and for an aggregation over `work`. They return
  // null if an expression depends on more than the row.
  static txn::RowProgramPtr Make(const ScanPlan& scan, const ExecutionContext& context);
  static txn::RowProgramPtr Make(const AggregatePlan& sums, const ShardWork& work,
                                 const ExecutionContext& context);
  // Returns the program that the gateway runs on the strays of `program`, which joins interleaved
  // tables (family_pass.h). It is never sent.
  static txn::RowProgramPtr ForStrays(const txn::RowProgram& program);
  // Returns a program that outputs these columns of the rows on which `program` runs its steps and
  // sums. It still joins interleaved tables. It needs level 3.
  static txn::RowProgramPtr WithoutSums(const txn::RowProgram& program,
                                        const std::vector<size_t>& slots);
  // Whether the program does much work for each row.
  static bool IsCostly(const txn::RowProgram& program);
  // Builds a program whose output is packed (scan_passes.h). Nodes of releases without packs ignore
  // the hints and return plain rows. With `reads_all`, its pages over row files are large.
  struct Packing {
    txn::RowProgramPtr program;
    bool has_filter = false;  // False if the scan's filter cannot run at the shards.
  };
  static Packing MakePacking(const ScanPlan& scan, ScanHints hints, bool reads_all,
                             const ExecutionContext& context);
  // Builds the program of BeginSampling(). It, and any program of a measured statement, may be sent
  // to other nodes only at level 2.
  static txn::RowProgramPtr MakeSampling(const Catalog& catalog, const Table& table,
                                         uint64_t hash_max);
  // Decodes the output of ToBytes(), also that of EntryBounds. Used as
  // ShardServerOptions::programs.
  static absl::StatusOr<txn::RowProgramPtr> Read(absl::string_view bytes);

  ~ScanProgram() override;

  std::unique_ptr<Pass> Begin() const override;
  std::string ToBytes() const override;
  bool wants_large_pages() const override { return parts_.sums || parts_.large_pages; }

 private:
  // The table in which the scanned one is interleaved, if the program joins the two.
  struct Parent {
    std::vector<size_t> columns = {};
    ExpressionPtr filter = {};
    bool is_left = false;
    bool takes_strays = false;
  };
  struct Parts {
    std::shared_ptr<const Catalog> catalog;  // The table and the tables it is interleaved in.
    const Table* table = nullptr;
    const Index* index = nullptr;
    std::vector<size_t> columns = {};  // Table positions of the columns that expressions use.
    ExpressionPtr filter = {};
    bool sums = false;
    bool packs = false;
    std::vector<ExpressionPtr> by = {};
    std::vector<AggregateCallPlan> calls = {};
    ScanHints hints = {};
    bool tallies = false;
    std::optional<uint64_t> sample_hash_max = {};
    // The rest needs level 3, and so do hints for sums.
    bool is_extended = false;
    bool large_pages = false;
    bool by_column = false;  // The output may have columns in place of entries or single groups.
    bool unsummed = false;   // See SumsForm::kUnsummedRows.
    std::vector<PassStep> steps = {};
    std::optional<Parent> parent = {};
  };
  struct Prepared;  // What all passes share.
  explicit ScanProgram(Parts parts);

  static absl::StatusOr<Parts> ReadParts(absl::string_view bytes);
  // Reads what only programs of levels 2 and 3 have.
  static absl::Status ReadExtras(storage::Decoder* in, Parts* parts);
  static absl::Status ReadParent(storage::Decoder* in, Parts* parts);
  // Completes `parts`, whose filter and hints refer to the columns of `scan`.
  static txn::RowProgramPtr MakeFilter(const ScanPlan& scan, const Catalog& catalog, Parts parts);

  const Parts parts_;
  const IndexCodec codec_;
  const std::unique_ptr<const Prepared> prepared_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SCAN_PROGRAM_H_
