FROM registry.test/narrow
RUN cp /platform /out
