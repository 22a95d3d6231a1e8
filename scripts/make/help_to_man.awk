# Turns the options that rkvd --help or rkv-etcd --help prints into a part of its manual page.
function print_text(text) {
  gsub(/^ +| +$/, "", text)
  gsub(/-/, "\\-", text)
  if (text != "") print text
}

# The text of an option begins after the indent, or on the next line.
function print_option(line,    end, option) {
  end = substr(line, indent, 1) == " " ? indent : length(line)
  option = substr(line, 1, end)
  if (sub(/ \[ --/, ", --", option)) sub(/ \]/, "", option)   # -s [ --servers ]
  sub(/\(=[^)]*\)\]/, "]", option)
  sub(/\(=/, "(default ", option)
  gsub(/^ +| +$/, "", option)
  print ".TP"
  print_text(".B " option)
  print_text(substr(line, end + 1))
}

/^[A-Z].*:$/ || count { lines[++count] = $0 }
count && !indent && match($0, /^   +/) { indent = RLENGTH }

END {
  for (i = 1; i <= count; ++i) {
    if (lines[i] ~ /^[A-Z].*:$/) {
      if (lines[i] != "Options:") print ".SS " substr(lines[i], 1, length(lines[i]) - 1)
    } else if (lines[i] ~ /^  -/) {
      print_option(lines[i])
    } else {
      print_text(lines[i])
    }
  }
}
