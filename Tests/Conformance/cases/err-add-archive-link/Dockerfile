FROM base
RUN mkdir -p /e /real && ln -s /real /e/old
ADD through.tar /e/
