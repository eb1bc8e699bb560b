FROM base
RUN mkdir -p /e/real /real && ln -s /real /e/old
ADD links.tar /d
ADD through.tar /e/
ADD nameless.tar /n/
