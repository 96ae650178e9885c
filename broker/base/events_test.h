// Reports doctest cases to `./ordeal test`, as JSON lines in the file that ORDEAL_TEST_EVENTS names. Each line is
// flushed, so the runner can name the case that hung or crashed.
#pragma once

#include <doctest/doctest.h>

#include <cstdlib>
#include <ctime>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <span>

namespace ordeal {

class TestEvents : public doctest::IReporter {
 public:
  explicit TestEvents(const doctest::ContextOptions&) {
    if (const char* file = std::getenv("ORDEAL_TEST_EVENTS")) out_.open(file, std::ios::app);
  }

  void report_query(const doctest::QueryData& query) override {
    for (const doctest::TestCaseData* test : std::span(query.data, query.num_data))
      write(*test, {{"event", "found"}, {"suite", test->m_test_suite}, {"timeout_s", test->m_timeout}});
  }

  void test_case_start(const doctest::TestCaseData& test) override {
    running_ = &test;
    began_ = std::clock();
    write(test, {{"event", "start"}});
  }

  void test_case_end(const doctest::CurrentTestCaseStats& stats) override {
    std::cout.flush();  // a later case may never return
    write(*running_, {{"event", "end"},
                      {"outcome", stats.testCaseSuccess ? "passed" : "failed"},
                      {"seconds", stats.seconds},
                      {"cpu_seconds", static_cast<double>(std::clock() - began_) / CLOCKS_PER_SEC}});
  }

  // doctest also calls this for the cases that a filter excludes.
  void test_case_skipped(const doctest::TestCaseData& test) override {
    if (test.m_skip) write(test, {{"event", "end"}, {"outcome", "skipped"}, {"message", "its skip condition is true"}});
  }

  void test_run_start() override {}
  void test_run_end(const doctest::TestRunStats&) override {}
  void test_case_reenter(const doctest::TestCaseData&) override {}
  void test_case_exception(const doctest::TestCaseException&) override {}
  void subcase_start(const doctest::SubcaseSignature&) override {}
  void subcase_end() override {}
  void log_assert(const doctest::AssertData&) override {}
  void log_message(const doctest::MessageData&) override {}

 private:
  void write(const doctest::TestCaseData& test, nlohmann::json event) {
    event["file"] = test.m_file.c_str();
    event["name"] = test.m_name;
    out_ << event.dump() << std::endl;
  }

  std::ofstream out_;
  const doctest::TestCaseData* running_ = nullptr;
  std::clock_t began_ = 0;
};

}  // namespace ordeal
