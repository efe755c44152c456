#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/metrics/metrics.h"
#include "server/monitor/figures.h"
#include "server/monitor/history.h"

namespace server {
namespace {

int PlaceOfFigure(std::string_view name) {
  const auto has_name = [name](const Figure& figure) { return figure.name == name; };
  const absl::Span<const Figure> figures = Figures();
  return static_cast<int>(std::ranges::find_if(figures, has_name) - figures.begin());
}

TEST(Figures, DescribeOnlyTheTimeBetweenTwoReadings) {
  runtime::Metrics metrics;
  auto& latency = metrics.GetLatencyHistogram("isochron_sql_request_seconds", "", {});
  for (int i = 0; i < 100; ++i) latency.Record(std::chrono::seconds(9));
  const MetricsReading before = ParseMetrics(metrics.PrometheusText());
  for (int i = 0; i < 10; ++i) latency.Record(std::chrono::milliseconds(i < 9 ? 1 : 100));
  for (const char* code : {"22012", "40001"})
    metrics.GetCounter("isochron_sql_errors_total", "", {{"sqlstate", code}}).Add(10);
  const std::vector<float> values =
      FiguresBetween(before, ParseMetrics(metrics.PrometheusText()), 5);
  EXPECT_EQ(values[PlaceOfFigure("requests")], 2);
  EXPECT_EQ(values[PlaceOfFigure("errors")], 4);
  EXPECT_NEAR(values[PlaceOfFigure("p50_seconds")], 0.001, 0.0002);
  EXPECT_NEAR(values[PlaceOfFigure("p99_seconds")], 0.1, 0.02);
}

TEST(Heat, FollowsItsKeysThroughSplitsAndMerges) {
  Heat now = {{""}, {"c"}, {"m"}};
  AddHeat({{"", 10}, {"m", 1}, {"x", 2}}, 1, &now);
  EXPECT_EQ(now[0].requests, 5);
  EXPECT_EQ(now[1].requests, 5);
  EXPECT_EQ(now[2].requests, 3);
}

TEST(Heat, OfManyShardsIsBoundedAndKeepsTheTotalAndTheHotOne) {
  Heat heat;
  for (int i = 10'000; i < 20'000; ++i)
    heat.push_back({std::to_string(i), i == 12'345 ? 5001.F : 1.F});
  const Heat kept = DecodeHeat(EncodeHeat(heat));
  EXPECT_LE(kept.size(), kHeatCellsMax);
  EXPECT_EQ(std::ranges::max(kept, {}, &HeatCell::requests).start, "12345");
  Heat whole = {{""}};
  AddHeat(kept, 1, &whole);
  EXPECT_EQ(whole[0].requests, 15'000);
}

TEST(MetricsHistory, KeepsADayWithMeansAndPeaksThroughARestart) {
  constexpr int64_t kDay = 86'400;
  constexpr int64_t kEnd = kDay + 7200;
  History history;
  for (int64_t time = 0; time < kEnd; time += 30) {
    const float value = time % 300 == 60 ? 100 : 0;
    isochron::server::NodeFigures node;
    node.mutable_values()->Resize(static_cast<int>(Figures().size()), value);
    history.Add(time, {node}, {{"", value}});
  }
  history = History::Decode(history.Encode());
  EXPECT_EQ(history.Last(2 * kDay, kEnd).size(), 289);
  EXPECT_EQ(history.Last(900, kEnd).front()->step(), 5);
  const History::FramePtr oldest = history.Last(kDay, kEnd).front();
  EXPECT_EQ(oldest->time(), kEnd - kDay);
  EXPECT_NEAR(oldest->nodes(0).values(PlaceOfFigure("commits")), 10, 0.01);
  EXPECT_EQ(oldest->nodes(0).values(PlaceOfFigure("p99_seconds")), 100);
  EXPECT_NEAR(DecodeHeat(oldest->heat())[0].requests, 10, 0.01);
  EXPECT_TRUE(History::Decode("\xff\xff").All().empty());
}

}  // namespace
}  // namespace server
