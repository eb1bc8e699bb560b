FROM registry.test/base
ENV GREETING="good morning"
RUN env | grep -v -E '^(SHLVL|HOSTNAME|OTEL_.*|TRACEPARENT)=' | sort > /environment
RUN --mount=type=tmpfs,target=/scratch --mount=type=bind,source=note,target=/note --network=none \
    cp /note /scratch/ && echo "$(cat /scratch/note) $(uname -m)" > /mounted
RUN sh -c 'exit 7'; echo $? > /code
