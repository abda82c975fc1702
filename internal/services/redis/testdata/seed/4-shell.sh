redis-cli set shell ran
