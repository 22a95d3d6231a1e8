#pragma once

#include <string>

namespace rkv::bench {

// A table in a page of docs/. It is the paragraph, in the section with this heading, whose first
// columns are those of `head`. Headings are underlined with hyphens.
struct TablePlace {
  std::string page;  // the path
  std::string heading;
  std::string head;  // the first line of the table
};

// Throws std::runtime_error if the page has no such table.
void check_has_table(const TablePlace& place);

// Replaces the table by the head and the rows, and keeps the prose around it. Each of their lines
// has its line end. `caption` is one line that says how they were measured. It follows the table,
// in place of a line that begins alike. Throws as above, or if the page cannot be written.
void replace_table(const TablePlace& place, const std::string& rows, const std::string& caption);

}  // namespace rkv::bench
