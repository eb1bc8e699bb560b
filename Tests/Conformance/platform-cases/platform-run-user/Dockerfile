FROM registry.test/base
RUN mkdir /data && touch /data/given && chown 1234:5678 /data/given && chmod 2750 /data/given && ln /data/given /data/same
RUN rm /platform /etc/group && echo 'app:x:1000:' > /etc/group && echo 'crew:x:2000:app' >> /etc/group
USER app
WORKDIR /home/app
RUN echo "$(id) $(uname -m) $HOME" > own && if touch /denied 2>/dev/null; then echo written; else echo denied; fi >> own
USER 4321:8765
RUN echo "$(id -u):$(id -g) $(uname -m)" > /tmp/numeric
