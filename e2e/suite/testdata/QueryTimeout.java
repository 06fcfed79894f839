// Usage: QueryTimeout URL, with DB_USER and DB_PASSWORD. It connects, prints "ready" and waits for a line. Then twelve
// sessions insert a row each, and print "success" or "error: ...". They give up after a second:
//   - six by Statement.cancel, which sends KILL QUERY on a new connection, as MySQL's driver does at a query timeout;
//   - three by setQueryTimeout, for which MariaDB's driver uses max_statement_time on MariaDB, and KILL QUERY on MySQL;
//   - three not at all.

import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;

public class QueryTimeout {
    public static void main(String[] args) throws Exception {
        var statements = new ArrayList<Statement>();
        for (int n = 0; n < 12; n++) {
            statements.add(DriverManager.getConnection(args[0], System.getenv("DB_USER"), System.getenv("DB_PASSWORD")).createStatement());
        }
        statements.get(0).execute("CREATE TABLE timeouts (id INT PRIMARY KEY)");
        System.out.println("ready");
        System.in.read();
        for (int n = 0; n < 12; n++) {
            int id = n;
            statements.get(id).setQueryTimeout(id >= 6 && id < 9 ? 1 : 0);
            new Thread(() -> insert(statements.get(id), id)).start();
            Thread.sleep(20); // the first six lead the commit groups
        }
        Thread.sleep(760);
        for (var statement : statements.subList(0, 6)) {
            try {
                statement.cancel();
            } catch (SQLException e) {
                System.err.println("cancel: " + e.getMessage());
            }
        }
    }

    static void insert(Statement statement, int id) {
        try {
            statement.executeUpdate("INSERT INTO timeouts VALUES (" + id + ")");
            System.out.println("success");
        } catch (SQLException e) {
            System.out.println("error: " + e.getMessage().lines().findFirst().orElse(""));
        }
    }
}
