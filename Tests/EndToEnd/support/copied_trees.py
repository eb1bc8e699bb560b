"""A tree with every kind of file for `COPY --from`, and edits of it."""

TREE = ('mkdir -p /app/out/dir /app/other && cd /app/out && echo 1 > a && echo 1 > b && echo 1 > c && echo 2 > dir/x && '
        'ln -s a link && echo 3 > ../file && echo 4 > ../other/y')
# Each works on the files of TREE, in /app/out. Neighbours differ in one respect. A write to the FIFO would block for ever.
EDITS = ['true', 'touch -d @5 a dir', 'echo 5 > ../other/y', '[ ! -p a ] && echo 2 > a', 'chmod 600 a', 'chown 7 a', 'chown :7 a',
         'chmod 700 dir', 'mv a a2', 'mv c dir', 'ln -f a b', 'ln -f a c', 'ln -f b c', 'ln -sf b link', 'rm a',
         'rm a && busybox mkfifo a', 'rm a && touch a', 'mkdir new', 'touch dir/z', 'rm -r dir && mkdir dir && touch dir/z',
         'touch z', 'cd .. && rm -r out && mkdir out && touch out/z',
         'cd / && rm -r app && mkdir -p app/out && touch app/out/z && echo 3 > app/file',
         'cd .. && rm -r out && mkdir -p other && ln -s other out', 'echo 6 > ../file', 'chmod 600 ../file']
