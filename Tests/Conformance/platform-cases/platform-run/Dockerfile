FROM registry.test/base
RUN uname -m > /shell-form
RUN ["/bin/sh", "-c", "sh -c 'env uname -m' | cat > /children"]
COPY script /bin-of-ours/script
RUN /bin-of-ours/script one "two words" > /script-output
RUN <<END
#!/bin/sh
uname -m > /heredoc
END
RUN ln -s /bin/busybox /tmp/uname && /tmp/uname -m > /by-link && rm /tmp/uname
RUN ls -A / /etc /tmp > /listing
