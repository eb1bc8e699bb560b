# Lists the arrivals of the harbour `harbour`, one line for each day.
BEGIN { FS = "," }
NR > 1 && $2 == harbour {
    if (!($1 in ships)) days[++count] = $1
    ships[$1] = ships[$1] " " $3
}
END { for (day = 1; day <= count; day++) print days[day] ":" ships[days[day]] }
