# escape=`
ARG GLOBAL="g`"h"
FROM base
ARG GLOBAL
ARG LOCAL="c`"d" PLAIN=it`'s
ENV QUOTE="e`"f" PATHS="c:\tools\" APOSTROPHE=o`'clock
ENV OLD "one`"two"
ENV BOTH="$GLOBAL $LOCAL $PLAIN $QUOTE" LITERAL="`${UNSET:?} `${"
LABEL x="a`"b" "k`"ey"=v drive="d:\"
WORKDIR "/w`"d"
VOLUME /v`"ol
COPY a.txt /to`"x/
ADD a.txt /add`'x/
RUN echo "$BOTH" "$PATHS" > /seen
USER "u`"ser"
