#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "options.h"

namespace rkv::bench {

// A section of docs/performance.txt that the bench writes.
struct Section {
  const char* heading;
  const char* preface;  // the text above its table
};

// A line of a table in docs/performance.txt.
struct TableLine {
  std::string name;
  bool is_more_better = true;
  std::map<std::string, double> figures;  // by system; one that has none is missing
};

// There is at least one value.
double median(std::vector<double> values);

// "1,000,000".
std::string grouped(std::size_t number);

// The columns: a figure for each system, then how many times as good rkv is as each other one.
std::string table_head(const std::vector<std::string>& systems);
std::string table_row(const TableLine& line, const std::vector<std::string>& systems);

// Ends the bench if the page lacks the heading of the section.
void check_has_section(const std::string& page, const Section& section);

// Replaces the text from that heading to the next one. `options` say how the lines were measured.
void write_section(const std::string& page, const Section& section, const Options& options,
                   const std::vector<TableLine>& lines);

}  // namespace rkv::bench
